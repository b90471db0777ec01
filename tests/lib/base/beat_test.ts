import { assertEquals } from "@std/assert";
import { Beat } from "../../../lib/base/beat.ts";
import { VirtualTime } from "../../fixtures/time/virtual_time.ts";

/** Its timers end `earlyMs` before their time. */
function beatOf(earlyMs = 0) {
  const time = new VirtualTime(), wakes: number[] = [];
  const startMs = time.monotonicMs();
  const nowMs = () => time.monotonicMs() - startMs;
  const after = (ms: number, work: () => void) =>
    time.after(ms - earlyMs, () => {
      wakes.push(nowMs());
      work();
    });
  return { time, wakes, beat: new Beat(after, { nowMs, monotonicMs: nowMs }) };
}

Deno.test("Beat wakes once for all periodic work, also if its timers end early", () => {
  for (const earlyMs of [0, 1]) {
    const { time, wakes, beat } = beatOf(earlyMs), runs = [0, 0, 0];
    [200, 250, 1_000].forEach((ms, at) => {
      const run = (): void => {
        runs[at]!++;
        beat.after(ms, run);
      };
      time.pass(17);
      beat.after(ms, run);
    });
    time.pass(1_000);
    assertEquals(wakes, [200, 400, 600, 800, 1_000].map((ms) => ms - earlyMs));
    assertEquals(runs, [5, 5, 1]);
  }
});

Deno.test("Beat keeps a short time, and neither runs nor wakes for canceled work", () => {
  const { time, wakes, beat } = beatOf(), runs: string[] = [];
  beat.after(30, () => runs.push("short"));
  beat.after(400, () => runs.push("canceled"))();
  beat.after(200, () => cancel());
  const cancel = beat.after(200, () => runs.push("canceled in its beat"));
  beat.after(200, () => runs.push("kept"));
  time.pass(1_000);
  assertEquals([runs, wakes], [["short", "kept"], [30, 200]]);
});

Deno.test("Beat has the same times in threads that began at different times", () => {
  const time = new VirtualTime(), runs = new Set<number>();
  for (const ageMs of [0, 70, 1_130]) {
    const clock = {
      nowMs: () => time.nowMs(),
      monotonicMs: () => time.monotonicMs() + ageMs,
    };
    new Beat((ms, work) => time.after(ms, work), clock)
      .after(400, () => runs.add(time.monotonicMs()));
  }
  time.pass(1_000);
  assertEquals(runs.size, 1);
});
