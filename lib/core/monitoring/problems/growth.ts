/** Tells whether a counter has increased lately. A counter starts at zero, so its first value counts too. */
import type { Clock } from "../../../base/clock.ts";

export class Growth {
  readonly #clock: Clock;
  readonly #withinMs: number;
  readonly #seen = new WeakMap<object, { count: number; atMs: number }>();

  constructor(clock: Clock, withinMs: number) {
    this.#clock = clock;
    this.#withinMs = withinMs;
  }

  /** `owner` is the object that has the counter. */
  isRecent(owner: object, count: number): boolean {
    if (count === 0) return false;
    const nowMs = this.#clock.monotonicMs(), last = this.#seen.get(owner);
    if (last?.count === count) return nowMs - last.atMs < this.#withinMs;
    this.#seen.set(owner, { count, atMs: nowMs });
    return true;
  }
}
