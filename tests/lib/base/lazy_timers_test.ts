import { assertEquals } from "@std/assert";
import { LazyTimers } from "../../../lib/base/lazy_timers.ts";
import { VirtualTime } from "../../fixtures/time/virtual_time.ts";

/** Counts the timers of the runtime. */
function timersOf() {
  const time = new VirtualTime(), counts = { set: 0, ended: 0 };
  const { after } = new LazyTimers((ms, work) => {
    counts.set++;
    return time.after(ms, () => (counts.ended++, work()));
  }, time);
  return { time, counts, after };
}

Deno.test("LazyTimers runs each work once, at its time", () => {
  const { time, after } = timersOf(), waits: number[] = [];
  const times = [0, 30, 1_999, 2_000, 2_500, 60_000];
  for (const ms of times) {
    const startMs = time.monotonicMs();
    after(ms, () => waits.push(time.monotonicMs() - startMs));
    time.pass(370);
  }
  time.pass(200_000);
  assertEquals(waits, times);
});

Deno.test("LazyTimers sets few timers for the timeouts of many calls", () => {
  const { time, counts, after } = timersOf();
  let timeouts = 0;
  after(60_000, () => {});
  for (let call = 0; call < 1_000; call++) {
    const cancel = after(30_000, () => timeouts++);
    time.pass(2);
    cancel();
    time.pass(8);
  }
  time.pass(60_000);
  assertEquals([counts.set, timeouts], [11, 0]);
});

Deno.test("LazyTimers leaves no timer when all work is canceled, also twice", () => {
  const { time, counts, after } = timersOf();
  const cancelOld = after(5_000, () => {});
  time.pass(1_500);
  const cancelNew = after(5_000, () => {});
  for (const cancel of [cancelOld, cancelOld, cancelNew]) cancel();
  const { ended } = counts;
  time.pass(60_000);
  assertEquals(counts.ended, ended);
});
