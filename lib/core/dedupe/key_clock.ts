/**
 * The clock of the keys of dedupe stages. A key would expire from a wrong time in the future, and in the past too.
 *
 *   12:00   The wall clock jumps to 15:00. This clock goes on, so no key expires.
 *   12:05   A record arrives, and its key gets this time.
 *   12:10   The jump has lasted, so this clock follows to 15:10. `onMoved` lets that key follow to 15:05.
 *
 * The time of the start can be the wrong one, so the stored keys stay for ten minutes, even if they seem expired.
 * If the wall clock meanwhile jumps to a time that makes them valid, this clock follows at once.
 */
import type { Clock } from "../../base/clock.ts";
import { clockTrustMs, SteadyClock } from "../../base/steady_clock.ts";

/** Two times that differ by less are the same. */
const sameTimeMs = 5_000;

export class KeyClock implements Clock {
  /** Called when the clock follows a jump. Its times after `sinceMs` were wrong by `byMs`. */
  onMoved: (sinceMs: number, byMs: number) => void = () => {};
  /** True if stored keys are valid at `wallMs`, and were not at `startMs`. */
  revivesKeys: (wallMs: number, startMs: number) => boolean = () => false;
  readonly #wall: Clock;
  #steady: SteadyClock;
  /** Undefined once the wall clock has corrected it. */
  #startMs: number | undefined;
  readonly #trustedFromMs: number;
  /** The latest reading of the wall clock, and the result for it. */
  #wallMs = NaN;
  #nowMs = NaN;
  /** The latest time on which both clocks agreed. */
  #agreedMs: number;
  /** This clock minus the monotonic one. */
  #offsetMs: number;

  constructor(wall: Clock) {
    this.#wall = wall;
    this.#steady = new SteadyClock(wall);
    this.#agreedMs = wall.nowMs();
    this.#startMs = this.#agreedMs;
    this.#trustedFromMs = wall.monotonicMs() + clockTrustMs;
    this.#offsetMs = this.#agreedMs - wall.monotonicMs();
  }

  readonly monotonicMs = (): number => this.#wall.monotonicMs();

  /** Each record asks for the time, so the result is kept while the wall clock shows the same millisecond. */
  readonly nowMs = (): number => {
    const wallMs = this.#wall.nowMs();
    if (wallMs !== this.#wallMs) this.#advance(wallMs);
    return this.#nowMs;
  };

  /** True soon after the start, and while the wall clock shows another time. */
  isInDoubt(lifeMs: number): boolean {
    return this.#steady.expiryMs(lifeMs) === -Infinity ||
      !this.#steady.isSteady();
  }

  /** Call this when further stored keys are known. */
  lookAgain(): void {
    this.#advance(this.#wall.nowMs());
  }

  #advance(wallMs: number): void {
    const wrongSinceMs = this.#correctStart(wallMs);
    const sinceMs = wrongSinceMs ?? this.#agreedMs;
    const hasDiffered = wrongSinceMs !== undefined ||
      Math.abs(this.#nowMs - this.#wallMs) > sameTimeMs;
    this.#wallMs = wallMs;
    this.#nowMs = this.#steady.trustedMs();
    const byMs = this.#nowMs - this.monotonicMs() - this.#offsetMs;
    this.#offsetMs += byMs;
    if (Math.abs(this.#nowMs - wallMs) <= sameTimeMs) {
      this.#agreedMs = this.#nowMs;
    }
    if (hasDiffered && Math.abs(byMs) > sameTimeMs) this.onMoved(sinceMs, byMs);
  }

  /** If the time of the start proves wrong, trusts the wall clock, and returns a time before the start. */
  #correctStart(wallMs: number): number | undefined {
    const startMs = this.#startMs;
    if (startMs === undefined || this.monotonicMs() >= this.#trustedFromMs) {
      return undefined;
    }
    if (this.#steady.isSteady() || !this.revivesKeys(wallMs, startMs)) {
      return undefined;
    }
    this.#steady = new SteadyClock(this.#wall);
    this.#startMs = undefined;
    return startMs - sameTimeMs;
  }
}
