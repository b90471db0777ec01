import { assertEquals, assertRejects } from "@std/assert";
import { inTime, pause } from "../../../lib/base/pause.ts";
import { stillAlive } from "../../fixtures/assertions/still_alive.ts";
import { ManualTime } from "../../fixtures/time/manual_time.ts";

Deno.test("pause() lasts its time, and leaves no timer", async () => {
  const time = new ManualTime();
  let over = false;
  const paused = pause(100, undefined, time).then(() => over = true);
  await time.advance(99);
  assertEquals([over, time.waiting], [false, 1]);
  await time.advance(1);
  await paused;
  assertEquals(time.waiting, 0);
});

Deno.test("pause() ends when its signal aborts, and leaves no timer", async () => {
  const time = new ManualTime();
  const ended = new AbortController();
  const paused = pause(100, ended.signal, time);
  ended.abort();
  await paused;
  await pause(100, ended.signal, time);
  assertEquals(time.waiting, 0);
});

Deno.test("inTime() resolves with the work, or with undefined when its time is up", async () => {
  assertEquals(await inTime(60_000, Promise.resolve(7)), 7);
  assertEquals(await inTime(0, new Promise(() => {})), undefined);
  await assertRejects(() => inTime(60_000, Promise.reject(new Error("no"))));
});

Deno.test("inTime() leaves nothing on work that a loop waits for", async () => {
  const work = Promise.withResolvers<string>();
  const waits: WeakRef<object>[] = [];
  while (waits.length < 20) {
    const wait = inTime(0, work.promise);
    waits.push(new WeakRef(wait));
    assertEquals(await wait, undefined);
  }
  assertEquals(await stillAlive(waits.slice(0, 10)), 0);
  const open = [inTime(60_000, work.promise), inTime(60_000, work.promise)];
  work.resolve("done");
  assertEquals(await Promise.all(open), ["done", "done"]);
  assertEquals(await inTime(60_000, work.promise), "done");
});
