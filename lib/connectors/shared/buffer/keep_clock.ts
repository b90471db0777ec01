/** The clock by which the records of `keep` expire. It outlasts the stages, so that an edit does not restart it. */
import { systemClock } from "../../../base/clock.ts";
import { SteadyClock } from "../../../base/steady_clock.ts";

export const keepClock: SteadyClock = new SteadyClock(systemClock);

/** The records that were settled by this time have expired. A run of `once` is too short to wait for trust in the clock. */
export function keptSinceMs(keepMs: number, isOnce: boolean): number {
  return keepClock.expiryMs(isOnce ? 0 : keepMs) - keepMs;
}
