import { assertEquals, assertLessOrEqual } from "@std/assert";
import { Pace } from "../../../../lib/connector/source/pace.ts";

/** Ten seconds of records at a steady rate. */
function trickle(perSecond: number) {
  const pace = new Pace(25), gapMs = 1_000 / perSecond;
  let batches = 0, restMsMax = 0;
  for (let nowMs = 0, sent = 0; nowMs < 10_000; batches++) {
    const count = Math.max(1, Math.floor(nowMs / gapMs) + 1 - sent);
    const restMs = pace.restMsAfter(count, nowMs);
    restMsMax = Math.max(restMsMax, restMs);
    sent += count;
    nowMs = Math.max(nowMs + restMs, sent * gapMs);
  }
  return { batches, restMsMax };
}

Deno.test("Pace lets no record of a slow source wait", () => {
  assertEquals(trickle(20), { batches: 200, restMsMax: 0 });
});

Deno.test("Pace gives a faster source one batch for each interval", () => {
  for (const perSecond of [100, 200, 2_000, 20_000]) {
    const { batches, restMsMax } = trickle(perSecond);
    assertLessOrEqual(Math.abs(batches - 400), 10);
    assertLessOrEqual(restMsMax, 25.001);
  }
});

Deno.test("Pace hardly slows a writer that waits for each of its records", () => {
  const pace = new Pace(25);
  let nowMs = 0;
  for (let n = 0; n < 10_000; n++) {
    nowMs += Math.max(2, pace.restMsAfter(1, nowMs));
  }
  assertLessOrEqual(nowMs, 21_000);
});
