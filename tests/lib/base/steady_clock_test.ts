import { assertEquals } from "@std/assert";
import { clockTrustMs, SteadyClock } from "../../../lib/base/steady_clock.ts";

const dayMs = 24 * 60 * 60_000;

/** A clock whose two times are set by the test. */
class TwoTimes {
  wallMs = 100 * dayMs;
  runMs = 5_000;
  readonly nowMs = (): number => this.wallMs;
  readonly monotonicMs = (): number => this.runMs;

  pass(ms: number): void {
    this.wallMs += ms;
    this.runMs += ms;
  }
}

Deno.test("SteadyClock ignores a wall clock that is ahead for a short time", () => {
  const times = new TwoTimes();
  const clock = new SteadyClock(times);
  times.pass(1_000);
  const beforeMs = clock.nowMs();
  assertEquals(beforeMs, times.wallMs);
  times.wallMs += 31 * dayMs;
  assertEquals(clock.nowMs(), beforeMs);
  times.pass(10_000);
  assertEquals(clock.nowMs(), beforeMs + 10_000);
  times.wallMs -= 31 * dayMs;
  assertEquals(clock.nowMs(), times.wallMs);
});

Deno.test("SteadyClock accepts a later time after a while, and an earlier one at once", () => {
  const times = new TwoTimes();
  const clock = new SteadyClock(times);
  times.wallMs += dayMs;
  clock.nowMs();
  times.pass(clockTrustMs - 1);
  assertEquals(clock.nowMs(), times.wallMs - dayMs);
  times.pass(1);
  assertEquals(clock.nowMs(), times.wallMs);
  times.wallMs -= 40 * dayMs;
  assertEquals(clock.nowMs(), times.wallMs);
});

Deno.test("SteadyClock.expiryMs() lets nothing expire in the first ten minutes", () => {
  const times = new TwoTimes();
  const clock = new SteadyClock(times);
  times.pass(clockTrustMs - 1);
  assertEquals(clock.expiryMs(), -Infinity);
  times.pass(1);
  assertEquals(clock.expiryMs(), times.wallMs);
});

Deno.test("SteadyClock follows small corrections of the wall clock", () => {
  const times = new TwoTimes();
  const clock = new SteadyClock(times);
  for (let step = 0; step < 100; step++) {
    times.wallMs += 900;
    assertEquals(clock.nowMs(), times.wallMs);
  }
});
