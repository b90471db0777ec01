import { assertEquals, assertLessOrEqual } from "@std/assert";
import { Crowd } from "../../../../../lib/connectors/shared/source/crowd.ts";
import {
  Pace,
  paceStartMs,
} from "../../../../../lib/connectors/shared/source/pace.ts";
import {
  type PortLoad,
  simulatePort,
} from "../../../../fixtures/drivers/simulated_port.ts";

/** Records at a steady rate. The batches are those from second 10 to second 20. */
function trickle(perSecond: number) {
  const pace = new Pace(25, new Crowd(), {}), gapMs = 1_000 / perSecond;
  let batches = 0, restMsMax = 0;
  for (let nowMs = 0, sent = 0; nowMs < 20_000;) {
    if (nowMs >= 10_000) batches++;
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

Deno.test("Pace lets no record of a short burst wait", () => {
  const pace = new Pace(25, new Crowd(), {});
  for (const startMs of [0, 5_000]) {
    for (let ms = 0; ms < paceStartMs; ms += 2) {
      assertEquals(pace.restMsAfter(3, startMs + ms), 0);
    }
  }
});

/** The same numbers from 0 to 1 in each run. */
function draws(): () => number {
  let state = 1;
  return () => (state = state * 48_271 % 2_147_483_647) / 2_147_483_647;
}

function assertKeepsRate(load: PortLoad, share: number, what: string): void {
  const free = simulatePort({ ...load, collects: false }).awaited;
  assertLessOrEqual(share * free, simulatePort(load).awaited, what);
}

Deno.test("Pace collects requests that come at random, also before a slow sink", () => {
  for (const ms of [3, 50]) {
    const draw = draws();
    const gapMs = () => -5 * Math.log(draw());
    const { batches } = simulatePort({ seconds: 100, sinkMs: () => ms, gapMs });
    assertLessOrEqual(batches, 4_500);
  }
});

Deno.test("Pace keeps the rate of senders that wait for each answer, at any sink and any distance", () => {
  for (const senders of [1, 4, 64]) {
    for (const ms of [2, 16, 35, 50, 100]) {
      for (const distanceMs of [0, 20]) {
        const draw = draws();
        const returnMs = () => distanceMs + 3 * draw();
        const sinkMs = () => ms * (0.75 + draw() / 2);
        assertKeepsRate(
          { seconds: 15, sinkMs, waiting: { senders, returnMs } },
          0.94,
          `${senders} senders at ${distanceMs} ms, and a sink of ${ms} ms`,
        );
      }
    }
  }
});

Deno.test("Pace keeps the rate of waiting senders that come back at different times, also behind a log", () => {
  for (const senders of [1, 8, 64]) {
    for (const log of [{}, { logRestMs: 100 }]) {
      const draw = draws();
      const waiting = { senders, returnMs: () => 20 * draw() };
      const load = { seconds: 30, sinkMs: () => 10, waiting, ...log };
      assertKeepsRate(load, 0.92, `${senders} senders`);
    }
  }
});

Deno.test("Pace notices a waiting sender that joins a steady flow", () => {
  const waiting = { senders: 1, returnMs: () => 0, fromMs: 20_000 };
  const load = { seconds: 100, sinkMs: () => 3, gapMs: () => 5, waiting };
  assertKeepsRate(load, 0.8, "one sender");
});

Deno.test("Pace hardly slows a writer that waits for each of its records", () => {
  const pace = new Pace(25, new Crowd(), {});
  let nowMs = 0;
  for (let n = 0; n < 10_000; n++) {
    nowMs += Math.max(2, pace.restMsAfter(1, nowMs));
  }
  assertLessOrEqual(nowMs, 21_000);
});

/** The times of the batches of each source in one thread, from second 15 to second 25. */
function batchTimes(
  rates: readonly number[],
  source?: object,
  intervalMs = 25,
): number[][] {
  const crowd = new Crowd();
  const sources = rates.map((perSecond) => ({
    pace: new Pace(intervalMs, crowd, source ?? {}),
    gapMs: 1_000 / perSecond,
    waiting: 0,
    untilMs: 0,
    times: [] as number[],
  }));
  for (let nowMs = 0; nowMs < 25_000; nowMs++) {
    sources.forEach((source, n) => {
      if ((nowMs + 263 * n) % source.gapMs === 0) source.waiting++;
      if (source.waiting === 0 || nowMs < source.untilMs) return;
      source.untilMs = nowMs + source.pace.restMsAfter(source.waiting, nowMs);
      source.waiting = 0;
      if (nowMs >= 15_000) source.times.push(nowMs);
    });
  }
  return sources.map(({ times }) => times);
}

Deno.test("Pace lets twenty busy sources send together, five times a second", () => {
  const times = batchTimes(Array(20).fill(10)).flat();
  assertEquals([times.length, new Set(times).size], [1_000, 50]);
});

Deno.test("Pace keeps a long interval in a small crowd", () => {
  const times = batchTimes(Array(5).fill(200), undefined, 100).flat();
  assertEquals([times.length, new Set(times).size], [500, 100]);
});

Deno.test("Pace slows no source for quiet neighbours, and no quiet source for busy ones", () => {
  assertEquals(batchTimes([200, ...Array(20).fill(0.2)])[0]!.length, 400);
  assertEquals(
    batchTimes([...Array(20).fill(10), 1]).at(-1),
    Array.from({ length: 10 }, (_, second) => 15_740 + 1_000 * second),
  );
});

Deno.test("Pace does not take the servers of one source for a crowd", () => {
  assertEquals(batchTimes(Array(20).fill(200), {})[0]!.length, 400);
});
