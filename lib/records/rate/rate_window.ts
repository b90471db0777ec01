// Pure: no I/O, no clock, no randomness.
/**
 * Says how many records a rate allows at a time. Two rules hold, so that neither a token bucket nor a sliding window of
 * that size refuses a call. The pace spreads records evenly. The window lets no second have more records than the rate.
 *
 * With a rate of 100, and without the margin:
 *
 *   a quick service gets 10 records every 100 ms
 *   a service whose calls take 500 ms saves that time, and gets 50 records in a call
 *   after a call with 100 records, the window is full for a second
 */
import { rateMargin, rateStepMs } from "../limits.ts";

/** Records that count from a time on. */
export interface Spent {
  readonly records: number;
  readonly atMs: number;
}

export class RateWindow {
  /** Records a second. It can change at any time. */
  perSecond: number;
  /** The unused time that a later call can make up for, beside two steps. */
  savedMsMax = 0;
  /** The pace has no records left from before this time. */
  #usedUntilMs = -Infinity;
  /** The oldest first. */
  readonly #spent: Spent[] = [];
  #records = 0;

  constructor(perSecond: number) {
    this.perSecond = perSecond;
  }

  /** The time that one record uses. */
  get recordMs(): number {
    return 1_000 * rateMargin / this.perSecond;
  }

  allowed(nowMs: number): number {
    if (this.waitMs(nowMs) > 0) return 0;
    const due = Math.floor((nowMs - this.#paceFrom(nowMs)) / this.recordMs);
    return Math.min(Math.max(due, this.#step), this.#size - this.#records);
  }

  /** The time until records are allowed, in whole milliseconds. */
  waitMs(nowMs: number): number {
    const lengthMs = this.#size * this.recordMs;
    while (this.#spent[0] && this.#spent[0].atMs + lengthMs <= nowMs) {
      this.#records -= this.#spent.shift()!.records;
    }
    let dueMs = this.#usedUntilMs + this.#step * this.recordMs;
    for (let n = 0, left = this.#records; left >= this.#size; n++) {
      const { records, atMs } = this.#spent[n]!;
      left -= records;
      dueMs = Math.max(dueMs, atMs + lengthMs);
    }
    return Math.max(0, Math.ceil(dueMs - nowMs));
  }

  spend(records: number, nowMs: number): Spent {
    this.#usedUntilMs = this.#paceFrom(nowMs) + records * this.recordMs;
    return this.#add({ records, atMs: nowMs });
  }

  /** Counts records from a later time on, as they may have reached the service only then. */
  delay(spent: Spent, ms: number): void {
    const index = this.#spent.lastIndexOf(spent);
    if (index >= 0) this.#records -= this.#spent.splice(index, 1)[0]!.records;
    this.#add({ records: spent.records, atMs: spent.atMs + ms });
  }

  /** The most records in the window. */
  get #size(): number {
    return Math.max(1, Math.floor(this.perSecond));
  }

  /** The pace waits for this many records, because many small calls cost more than a few large ones. */
  get #step(): number {
    return Math.max(1, Math.floor(this.perSecond * rateStepMs / 1_000));
  }

  #paceFrom(nowMs: number): number {
    const savedMs = this.#step * this.recordMs + rateStepMs + this.savedMsMax;
    return Math.max(this.#usedUntilMs, nowMs - savedMs);
  }

  #add(spent: Spent): Spent {
    const before = this.#spent.findLastIndex(({ atMs }) => atMs <= spent.atMs);
    this.#spent.splice(before + 1, 0, spent);
    this.#records += spent.records;
    return spent;
  }
}
