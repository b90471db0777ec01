import { gzipSync } from "node:zlib";
import { assert, assertEquals } from "@std/assert";
import { RowTyping } from "../../../../../lib/connectors/shared/formats/cells/row_typing.ts";
import { typeSampleBytes } from "../../../../../lib/connectors/shared/formats/limits.ts";
import type { Position } from "../../../../../lib/connectors/shared/formats/row.ts";
import { RowList } from "../../../../../lib/connectors/shared/formats/row_list.ts";
import { RowReader } from "../../../../../lib/connectors/shared/formats/row_reader.ts";
import { readWholeFile } from "../../../../../lib/connectors/shared/formats/whole_file.ts";
import { rowsOf, shown } from "../../../../fixtures/formats/rows.ts";

const note = "x".repeat(2_000);
const lines = Array.from(
  { length: 400 },
  (_, n) => `${n === 200 ? "007" : n},${n === 390 ? "none" : n},${note}\n`,
);
const bytes = new TextEncoder().encode(`zip,n,note\n${lines.join("")}`);

function inferring(): RowList {
  return new RowList(new RowTyping(new Map([["*", { type: undefined }]])));
}

Deno.test("a reader that continues in the middle infers the types of the whole run", () => {
  const read = (from?: Position) => {
    return rowsOf(
      "csv",
      bytes,
      {},
      { rows: inferring(), from, chunkBytes: typeSampleBytes },
    );
  };
  const all = read(), texts = all.map(shown);
  assert(all[389]!.end.byte > typeSampleBytes);
  assertEquals(texts[0], `{"zip":"0","n":0,"note":"${note}"}`);
  assertEquals(texts[390], `{"zip":"390","n":"none","note":"${note}"}`);
  for (const at of [3, 300]) {
    assertEquals(read(all[at]!.end).map(shown), texts.slice(at + 1));
  }
});

Deno.test("the first row gets the types of the whole sample, also from small or compressed chunks", async () => {
  for (const input of [bytes, gzipSync(bytes)]) {
    const rows = inferring(), texts: string[] = [];
    const steps = readWholeFile(
      new RowReader("csv", { skip_lines: 0 }, rows),
      (byte) => input.subarray(byte, byte + 50_000),
    );
    for await (const _ of steps) texts.push(...rows.take().map(shown));
    assertEquals(texts.length, lines.length);
    assertEquals(texts[0], `{"zip":"0","n":0,"note":"${note}"}`);
  }
});
