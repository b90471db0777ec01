import { assertEquals } from "@std/assert";
import type { InboundBatch } from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import { ReceiptWriter } from "../../../../../lib/core/flow/acks/receipt_writer.ts";
import {
  type Giver,
  Mark,
  Receipts,
} from "../../../../../lib/core/flow/acks/receipts.ts";
import type { RecordBuffer } from "../../../../../lib/core/flow/record_buffer.ts";

const giver = {} as Giver;

/** Slots 0 to 2 are in the first batch, and slot 3 is in the second. Slot 1 has two branches. Slot 2 is withdrawn. */
function setUp() {
  const receipts = new Receipts(), batches = [{}, {}] as InboundBatch[];
  const writer = new ReceiptWriter({
    receipts,
    batchOf: (slot) => batches[Math.floor(slot / 3)]!,
    placeOf: (slot) => slot % 3,
    branchesOf: (slot) => slot === 1 ? 2 : 1,
    isWithdrawn: (slot) => slot === 2,
  });
  const marks = () =>
    batches.map((batch) =>
      Array.from(receipts.of(batch), (own) => own?.[0]?.mark)
    );
  return { writer, marks };
}

Deno.test("ReceiptWriter.confirm() writes a receipt only for a record whose ack does not follow at once", () => {
  const { writer, marks } = setUp(), all = Uint32Array.of(0, 1, 2, 3);
  const buffer = {
    isPart: () => false,
    lineageOf: () => 7,
  } as unknown as RecordBuffer;
  writer.confirm(
    giver,
    { slots: all, indexes: all, buffer: () => buffer },
    all,
  );
  assertEquals(marks(), [[undefined, 7, 7], []]);
});

Deno.test("ReceiptWriter.note() writes each receipt into the batch of its record", () => {
  const { writer, marks } = setUp();
  writer.note(giver, [1, 3], Mark.Kept);
  assertEquals(marks(), [[undefined, Mark.Kept], [Mark.Kept]]);
});
