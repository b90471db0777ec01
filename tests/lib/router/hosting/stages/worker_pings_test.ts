import { assertEquals } from "@std/assert";
import { partitionsLookMs as pauseMs } from "../../../../../lib/router/hosting/limits.ts";
import { WorkerPings } from "../../../../../lib/router/hosting/stages/worker_pings.ts";
import { callTimeoutMs } from "../../../../../lib/core/net/limits.ts";
import { ManualTime } from "../../../../fixtures/time/manual_time.ts";

Deno.test("one ping serves all sources of a Worker, and all learn that it is blocked", async () => {
  const time = new ManualTime();
  const worker = new WorkerPings(time);
  const counts = { pings: 0, timeouts: 0 };
  const ping = () =>
    ++counts.pings > 20 ? new Promise(() => {}) : Promise.resolve();
  const add = () =>
    worker.add({ pauseMs, ping, timedOut: () => counts.timeouts++ });
  add()[Symbol.dispose]();
  assertEquals(time.waiting, 0);
  Array.from({ length: 100 }, add);
  await time.advance(20 * pauseMs);
  assertEquals([counts, time.waiting], [{ pings: 20, timeouts: 0 }, 1]);
  await time.advance(pauseMs + callTimeoutMs);
  assertEquals(counts, { pings: 21, timeouts: 100 });
});
