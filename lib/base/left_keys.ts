/**
 * Remembers settled records whose callers have left before the ack, so that their retries are not delivered.
 * A key is deleted when a retry has got the ack. It keeps two generations of keys, and drops the older one whole. A forgotten key costs only a repeat.
 */
import type { Clock } from "./clock.ts";
import { invariant } from "./invariant.ts";

/** A settled record whose caller has left is remembered for this time, and for at most twice as long. A later retry is delivered. */
export const leftKeyMs = 10 * 60_000;
/** So many of those records are remembered, and at most twice as many. The retry of an older one is delivered. */
export const leftKeysMax = 50_000;

export class LeftKeys<Key extends string | number, Value = undefined> {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #older: Map<Key, Value | undefined> = new Map();
  #newer: Map<Key, Value | undefined> = new Map();
  #newerSinceMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Forgets expired keys. Returns true if any key is left. Call this before `has`. */
  prune(): boolean {
    if (this.#older.size + this.#newer.size === 0) return false;
    const ageMs = this.#clock.monotonicMs() - this.#newerSinceMs;
    if (ageMs >= leftKeyMs) this.#turn(this.#newerSinceMs + leftKeyMs);
    if (ageMs >= 2 * leftKeyMs) this.#older = new Map();
    return this.#older.size + this.#newer.size > 0;
  }

  has(key: Key): boolean {
    return this.#newer.has(key) || this.#older.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#newer.get(key) ?? this.#older.get(key);
  }

  add(key: Key, value?: Value): void {
    if (!this.prune() || this.#newer.size === leftKeysMax) {
      this.#turn(this.#clock.monotonicMs());
    }
    this.#newer.set(key, value);
    invariant(this.#newer.size <= leftKeysMax, "too many keys are remembered");
  }

  delete(key: Key): void {
    this.#newer.delete(key);
    this.#older.delete(key);
  }

  #turn(sinceMs: number): void {
    this.#older = this.#newer;
    this.#newer = new Map();
    this.#newerSinceMs = sinceMs;
  }
}
