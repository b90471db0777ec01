import { assertEquals } from "@std/assert";
import { RowHash } from "../../../../../../lib/connectors/shared/sql/query/row_hash.ts";
import { ByteWriter } from "../../../../../../lib/core/records/byte_writer.ts";
import { textOf } from "../../../../../fixtures/drivers/direct_stage.ts";

function hashOf(text: string): string {
  const out = new ByteWriter();
  new RowHash().take(new ByteWriter().text(`--${text}`), 2).write(out);
  return textOf(out.written);
}

Deno.test("RowHash never changes, because cursors and sinks store it", () => {
  assertEquals(["", '{"id":1}', '{"name":"Zoë"}'].map(hashOf), [
    "8f9a5fb1605a058f",
    "ab9ca6c96ab700f1",
    "429b261ea9b6e81c",
  ]);
});

Deno.test("RowHash separates similar rows, and the sums of rows that swap their values", () => {
  const hashes = new Set<string>(), sums = new Set<string>();
  for (let a = 0; a < 200; a++) {
    for (let b = 0; b < 200; b++) {
      const pair = [`{"id":1,"n":${a}}`, `{"id":2,"n":${b}}`].map(hashOf);
      hashes.add(hashOf(`{"a":${a},"b":${b}}`));
      sums.add(`${BigInt(`0x${pair[0]}`) + BigInt(`0x${pair[1]}`)}`);
    }
  }
  assertEquals([hashes.size, sums.size], [40_000, 40_000]);
});
