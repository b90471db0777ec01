import { assert, assertEquals } from "@std/assert";
import {
  hasBlocks,
  type NumberedBlock,
  readParts,
  serializedRecords,
  sliceOf,
  writeParts,
} from "../../../../../lib/core/records/blocks/block_wire.ts";
import { orderRows } from "../../../../fixtures/data/blocks.ts";

Deno.test("readParts() finds the rows and the records of writeParts(), and shares an equal shape", () => {
  const tail = Uint8Array.of(0x3a, 2, 8, 1);
  const records = serializedRecords(orderRows(0, 3));
  const rows = { ...orderRows(3, 20), tail };
  const message = writeParts([records, sliceOf(rows, 2, 9), orderRows(20, 21)]);
  const [same, ...blocks] = readParts(message);
  const [part, last] = blocks as NumberedBlock[];
  assertEquals([hasBlocks(message), hasBlocks(records)], [true, false]);
  assertEquals(same, records);
  assertEquals(
    serializedRecords(part!),
    serializedRecords({ ...orderRows(5, 12), tail }),
  );
  assert(part!.block.shape === last!.block.shape);
});
