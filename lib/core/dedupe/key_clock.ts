/** The clock of the keys of dedupe stages. A key would expire from a wrong time in the future, and in the past too. */
import type { Clock } from "../../base/clock.ts";
import { SteadyClock } from "../../base/steady_clock.ts";

/** Each record asks for the time, so the result is kept while the wall clock shows the same millisecond. */
export function keyClock(clock: Clock): Clock {
  const steady = new SteadyClock(clock);
  let wallMs = NaN;
  let trustedMs = NaN;
  return {
    monotonicMs: steady.monotonicMs,
    nowMs() {
      const latestMs = clock.nowMs();
      if (latestMs !== wallMs) trustedMs = steady.trustedMs();
      wallMs = latestMs;
      return trustedMs;
    },
  };
}
