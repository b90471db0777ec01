/**
 * Deno blocks the thread that starts a Worker until the Worker's runtime is up, for almost 0.1 s of CPU time. A router
 * with many connectors would answer no caller and no other router for seconds. So its Workers start one at a time, and
 * after each start the router gets as much time for its other work.
 */
import { type Clock, systemClock } from "../../../base/clock.ts";
import { messageOf } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import { systemScheduler, type Timers } from "../../../base/scheduler.ts";
import type { StartThread, Thread } from "./thread.ts";

/** The longest pause between two starts. A start seems to take longer if the process is suspended meanwhile. */
const startPauseMsMax = 1_000;

/** The messages for a thread wait in its port until it starts. */
export function spacedStarts(
  start: StartThread,
  clock: Clock = systemClock,
  timers: Timers = systemScheduler,
): StartThread {
  let last = Promise.resolve(), nextMs = -Infinity;
  return (setup, hosts, failed) => {
    const unwanted = new AbortController();
    let thread: Thread | undefined;
    last = last.then(async () => {
      const waitMs = nextMs - clock.monotonicMs();
      if (waitMs > 0) await pause(waitMs, unwanted.signal, timers);
      if (unwanted.signal.aborted) return setup.port.close();
      const fromMs = clock.monotonicMs();
      thread = start(setup, hosts, failed);
      const nowMs = clock.monotonicMs();
      nextMs = nowMs + Math.min(nowMs - fromMs, startPauseMsMax);
    }).catch((error) => failed(messageOf(error)));
    return {
      terminate() {
        unwanted.abort();
        thread?.terminate();
      },
    };
  };
}
