import { assertEquals, assertLessOrEqual } from "@std/assert";
import { Crowd } from "../../../../../lib/connectors/shared/source/crowd.ts";
import { Pace } from "../../../../../lib/connectors/shared/source/pace.ts";

/** Ten seconds of records at a steady rate. */
function trickle(perSecond: number) {
  const pace = new Pace(25, new Crowd(), {}), gapMs = 1_000 / perSecond;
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
  const pace = new Pace(25, new Crowd(), {});
  let nowMs = 0;
  for (let n = 0; n < 10_000; n++) {
    nowMs += Math.max(2, pace.restMsAfter(1, nowMs));
  }
  assertLessOrEqual(nowMs, 21_000);
});

/** The times of the batches of each source in one thread, from second 10 to second 20. */
function batchTimes(rates: readonly number[], source?: object): number[][] {
  const crowd = new Crowd();
  const sources = rates.map((perSecond) => ({
    pace: new Pace(25, crowd, source ?? {}),
    gapMs: 1_000 / perSecond,
    waiting: 0,
    untilMs: 0,
    times: [] as number[],
  }));
  for (let nowMs = 0; nowMs < 20_000; nowMs++) {
    sources.forEach((source, n) => {
      if ((nowMs + 263 * n) % source.gapMs === 0) source.waiting++;
      if (source.waiting === 0 || nowMs < source.untilMs) return;
      source.untilMs = nowMs + source.pace.restMsAfter(source.waiting, nowMs);
      source.waiting = 0;
      if (nowMs >= 10_000) source.times.push(nowMs);
    });
  }
  return sources.map(({ times }) => times);
}

Deno.test("Pace lets twenty busy sources send together, five times a second", () => {
  const times = batchTimes(Array(20).fill(10)).flat();
  assertEquals([times.length, new Set(times).size], [1_000, 50]);
});

Deno.test("Pace slows no source for quiet neighbours, and no quiet source for busy ones", () => {
  assertEquals(batchTimes([200, ...Array(20).fill(0.2)])[0]!.length, 400);
  assertEquals(
    batchTimes([...Array(20).fill(10), 1]).at(-1),
    Array.from({ length: 10 }, (_, second) => 10_740 + 1_000 * second),
  );
});

Deno.test("Pace does not take the servers of one source for a crowd", () => {
  assertEquals(batchTimes(Array(20).fill(200), {})[0]!.length, 400);
});
