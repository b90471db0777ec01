import { assertEquals, assertThrows } from "@std/assert";
import { ByteWriter } from "../../../../lib/core/records/byte_writer.ts";
import { isTombstone } from "../../../../lib/core/records/tombstone.ts";
import { rowWriter } from "../../../../lib/connectors/shared/formats/row_writer.ts";
import { batchOf } from "../../../fixtures/drivers/batches.ts";

const metadata = { "kafka.tombstone": "true" };
const batch = batchOf([
  { metadata },
  { metadata, payload: Uint8Array.of(55) },
  {},
]);

Deno.test("isTombstone() needs both the mark and an empty payload", () => {
  assertEquals([0, 1, 2].map((i) => isTombstone(batch, i)), [
    true,
    false,
    false,
  ]);
});

Deno.test("a line of text can be empty, but cannot be a tombstone", () => {
  const { row } = rowWriter("text", {} as never), out = new ByteWriter();
  assertThrows(() => row(batch, 0, out), Error, "tombstones: skip");
  for (const i of [1, 2]) row(batch, i, out);
  assertEquals(new TextDecoder().decode(out.written), "7\n\n");
});
