import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { BatchView } from "../../../../lib/core/records/batch_view.ts";
import { RecordJoin } from "../../../../proto/record_join.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import {
  batchCodec,
  batchOf,
  randomRecords,
} from "../../../fixtures/drivers/batches.ts";

const records = randomRecords(200, seededRandom(2)).filter(({ id }) => id).map((
  record,
) => ({ eventTime: undefined, ingestionTime: undefined, ...record }));

function recordsIn(batch: BatchView): unknown[] {
  return Array.from({ length: batch.count }, (_, i) => batch.record(i));
}

Deno.test("BatchView reads what the codec reads", () => {
  const batch = batchOf(records);
  assertEquals(recordsIn(batch), records);
  assertEquals(
    records.map((_, i) => batch.idempotencyKey(i)),
    records.map(({ id }) => id!.idempotencyKey),
  );
});

Deno.test("BatchView.ofRequest() finds the batch between the other fields of a request", () => {
  const view = new RecordView().reset(batchCodec.encode({ records }))
    .addBatch();
  const request = new RecordJoin().addAll(view)
    .writeRequest("archive", "7", { timeoutMs: 5 });
  assertEquals(recordsIn(BatchView.ofRequest(request)), records);
});

Deno.test("BatchView.metadata() keeps the name __proto__ as data", () => {
  const metadata = { ["__proto__"]: "a" };
  assertEquals(Object.entries(batchOf([{ metadata }]).metadata(0)), [
    ["__proto__", "a"],
  ]);
});

Deno.test("BatchView.slice() has a part of the records, and ends with the batch", () => {
  const part = batchOf(records).slice(50, 1_000);
  assertEquals(recordsIn(part), records.slice(50));
  assertEquals(recordsIn(part.slice(3, 5)), records.slice(53, 55));
});

Deno.test("BatchView.free() frees the positions of its slices too, and leaves the bytes", () => {
  const batch = batchOf(records), part = batch.slice(3, 5);
  batch.free();
  assertEquals(part.payloads.ends.buffer.byteLength, 0);
  assertEquals(recordsIn(new BatchView(batch.bytes)), records);
});
