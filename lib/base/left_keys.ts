/**
 * Remembers settled records whose callers have left before the ack, so that their retries are not delivered.
 * It keeps two generations of keys, and drops the older one whole. A forgotten key costs only a repeat.
 */
import type { Clock } from "./clock.ts";
import { invariant } from "./invariant.ts";

/** A settled record whose caller has left is remembered for this time, and for at most twice as long. A later retry is delivered. */
export const leftKeyMs = 10 * 60_000;
/** So many of those records are remembered, and at most twice as many. The retry of an older one is delivered. */
export const leftKeysMax = 50_000;

export class LeftKeys<Key extends string | number> {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #older: Set<Key> = new Set();
  #newer: Set<Key> = new Set();
  #newerSinceMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Forgets expired keys. Returns true if any key is left. Call this before `has`. */
  prune(): boolean {
    if (this.#older.size + this.#newer.size === 0) return false;
    const ageMs = this.#clock.monotonicMs() - this.#newerSinceMs;
    if (ageMs >= leftKeyMs) this.#turn(this.#newerSinceMs + leftKeyMs);
    if (ageMs >= 2 * leftKeyMs) this.#older = new Set();
    return this.#older.size + this.#newer.size > 0;
  }

  has(key: Key): boolean {
    return this.#newer.has(key) || this.#older.has(key);
  }

  add(key: Key): void {
    if (!this.prune() || this.#newer.size === leftKeysMax) {
      this.#turn(this.#clock.monotonicMs());
    }
    this.#newer.add(key);
    invariant(this.#newer.size <= leftKeysMax, "too many keys are remembered");
  }

  #turn(sinceMs: number): void {
    this.#older = this.#newer;
    this.#newer = new Set();
    this.#newerSinceMs = sinceMs;
  }
}
