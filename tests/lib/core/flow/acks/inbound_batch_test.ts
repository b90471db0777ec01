import { assertEquals } from "@std/assert";
import { Outcome } from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import { Rejection } from "../../../../../lib/core/flow/acks/rejection.ts";
import {
  inboundOf,
  recordsOf,
  viewOf,
} from "../../../../fixtures/flow/record_buffers.ts";

Deno.test("InboundBatch collects outcomes in the order in which they become known", () => {
  const batch = inboundOf(viewOf(recordsOf(1, 2, 3)));
  assertEquals([batch.count, batch.open, batch.freshCount], [3, 3, 0]);
  batch.answer(2, Outcome.Accepted, Rejection.None);
  batch.answer(0, Outcome.Rejected, Rejection.NoCredit);
  assertEquals([batch.open, batch.freshCount], [1, 2]);
  assertEquals(Array.from(batch.fresh.subarray(0, 2)), [2, 0]);
  assertEquals(Array.from(batch.outcomes), [
    Outcome.Rejected,
    Outcome.Open,
    Outcome.Accepted,
  ]);
  assertEquals(batch.reasons[0], Rejection.NoCredit);
});

Deno.test("InboundBatch keeps its bytes until every record is answered and no stage reads them", () => {
  let releases = 0;
  const batch = inboundOf(viewOf(recordsOf(1)), undefined, () => releases++);
  const buffer = batch.bufferOf(Uint32Array.of(7));
  batch.answer(0, Outcome.Accepted, Rejection.None);
  batch.close();
  assertEquals(releases, 0);
  buffer.release();
  assertEquals(releases, 1);
});
