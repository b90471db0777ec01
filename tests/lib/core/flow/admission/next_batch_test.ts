import { assertEquals } from "@std/assert";
import {
  Budget,
  SourceAccount,
} from "../../../../../lib/core/flow/acks/budget.ts";
import { NextBatch } from "../../../../../lib/core/flow/admission/next_batch.ts";

/** A stuck source holds the total, so a further one has room for a batch of 250 bytes. */
function crowded(): { budget: Budget; next: NextBatch; own: SourceAccount } {
  const budget = new Budget({
    recordsMax: 1_000,
    bytesMax: 1_000,
    recordBytesMax: 1_000,
    sourceRecordsMax: 1_000,
    sourceBytesMax: 1_000,
    reserveRecords: 1_000,
    reserveBytes: 1_000,
  });
  budget.addBytes(new SourceAccount("stuck"), 1_000);
  const next = new NextBatch(budget, undefined);
  return { budget, next, own: new SourceAccount("own") };
}

Deno.test("NextBatch waits for the room of a known size, unless the router can never take it", () => {
  const { next, own } = crowded();
  const answers = [250, 251, 1_001].map((bytes) => {
    next.expect(1, bytes);
    return [next.fits(own), next.isCrowdedOut(own)];
  });
  assertEquals(answers, [[true, false], [false, true], [true, false]]);
});

Deno.test("NextBatch expects the largest batch so far only while its source has records in flight", () => {
  const { budget, next, own } = crowded();
  next.taken(1, 900);
  assertEquals(next.fits(own), true);
  budget.addBytes(own, 1);
  assertEquals([next.fits(own), next.isCrowdedOut(own)], [false, false]);
});

Deno.test("NextBatch reads no batch of an unknown size once as many bytes wait as the total", () => {
  const { budget, next, own } = crowded();
  next.taken(1, 900);
  assertEquals(next.fits(undefined), true);
  budget.addWaiting(new SourceAccount("stuck"), 1_000);
  assertEquals([next.fits(undefined), next.fits(own)], [false, false]);
});
