/**
 * A wall clock for decisions about expiry. Wall clocks can be wrong for seconds or minutes, and
 * data that expired by mistake cannot be restored. So if the wall clock jumps ahead of the
 * monotonic clock, this clock ignores the jump for ten minutes. After that it accepts the new time.
 * It accepts a clock that was set back at once, because nothing expires from that.
 */
import type { Clock } from "./clock.ts";

/** If the wall clock differs more than this from the monotonic one, it has jumped. */
const clockJumpMs = 10_000;
/** Time after a start, or after a jump of the wall clock, in which nothing expires. */
export const clockTrustMs = 10 * 60_000;

interface Jump {
  readonly offsetMs: number;
  readonly sinceMs: number;
}

/** The wall clock without its short errors. */
export class SteadyClock implements Clock {
  readonly #clock: Clock;
  /** Difference between the trusted wall clock and the monotonic clock. */
  #offsetMs: number;
  readonly #startMs: number;
  #jump: Jump | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startMs = clock.monotonicMs();
    this.#offsetMs = clock.nowMs() - this.#startMs;
  }

  readonly monotonicMs = (): number => this.#clock.monotonicMs();

  readonly nowMs = (): number => {
    const wallMs = this.#clock.nowMs();
    const monotonicMs = this.#clock.monotonicMs();
    const offsetMs = wallMs - monotonicMs;
    if (this.#isTrusted(offsetMs, monotonicMs)) {
      this.#offsetMs = offsetMs;
      this.#jump = undefined;
      return wallMs;
    }
    return Math.min(wallMs, monotonicMs + this.#offsetMs);
  };

  /** As `nowMs`, but it also ignores a clock that was set back, for ten minutes. */
  readonly trustedMs = (): number => {
    const nowMs = this.nowMs();
    return this.#jump ? this.#clock.monotonicMs() + this.#offsetMs : nowMs;
  };

  /**
   * The time to use for deletion. Nothing expires in the first ten minutes after the start. Data with a shorter
   * `lifeMs` waits only that long, because by then all data from before the start has expired.
   */
  readonly expiryMs = (lifeMs: number = Infinity): number => {
    const runsForMs = this.#clock.monotonicMs() - this.#startMs;
    const waitMs = Math.min(lifeMs, clockTrustMs);
    return runsForMs < waitMs ? -Infinity : this.nowMs();
  };

  /** The time from which a new age counts. After a jump, it is the later one of the two possible times. */
  latestMs(): number {
    const nowMs = this.nowMs();
    if (this.#jump === undefined) return nowMs;
    const offsetMs = Math.max(this.#offsetMs, this.#jump.offsetMs);
    return Math.ceil(this.#clock.monotonicMs() + offsetMs);
  }

  /** False while the wall clock has jumped, and its new time is not accepted yet. */
  isSteady(): boolean {
    this.nowMs();
    return this.#jump === undefined;
  }

  #isTrusted(offsetMs: number, monotonicMs: number): boolean {
    if (isNear(offsetMs, this.#offsetMs)) return true;
    if (this.#jump && isNear(offsetMs, this.#jump.offsetMs)) {
      return monotonicMs - this.#jump.sinceMs >= clockTrustMs;
    }
    this.#jump = { offsetMs, sinceMs: monotonicMs };
    return false;
  }
}

function isNear(a: number, b: number): boolean {
  return Math.abs(a - b) <= clockJumpMs;
}
