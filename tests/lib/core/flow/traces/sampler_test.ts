import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import {
  continuedTracesPerSecond,
  newTracesPerSecond,
  Sampler,
} from "../../../../../lib/core/flow/traces/sampler.ts";

function context(isSampled: boolean, digit = "1"): Uint8Array {
  const flags = isSampled ? "0b" : "0a";
  return new TextEncoder().encode(
    `00-${digit.repeat(32)}-${"f".repeat(16)}-${flags}`,
  );
}

/** How many of 5,000 records are sampled. */
function sampled(
  sampler: Sampler,
  nowMs: number,
  parent?: Uint8Array,
): number {
  return Array.from({ length: 5_000 }).filter(() =>
    sampler.hasRoom(nowMs) && sampler.samples(parent)
  ).length;
}

Deno.test("Sampler follows the parent, and limits new and continued traces in each second", () => {
  const sampler = new Sampler(
    { followsParent: true, ratio: 1 },
    seededRandom(1),
  );
  assertEquals(sampled(sampler, 0, context(false)), 0);
  assertEquals(sampled(sampler, 0), newTracesPerSecond);
  assertEquals(sampled(sampler, 0, context(true)), continuedTracesPerSecond);
  assertEquals(sampled(sampler, 999, context(true)), 0);
  assertEquals(sampled(sampler, 1_000), newTracesPerSecond);
});

Deno.test("Sampler takes its share, by the trace id if there is one", () => {
  const sampler = new Sampler(
    { followsParent: false, ratio: 0.01 },
    seededRandom(1),
  );
  assert(Math.abs(sampled(sampler, 0) - 50) < 20);
  assertEquals(sampled(sampler, 0, context(true, "1")), 0);
  assert(sampled(sampler, 0, context(false, "0")) > 0);
});
