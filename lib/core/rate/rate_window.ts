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
import { rateMargin } from "../limits.ts";

/** A stage that waits for its rate sends the records of this time together. */
const rateStepMs = 100;

/** A shorter wait comes from the rounding of fractions. */
const roundingMs = 0.001;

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
  /** How long a call waits for more room, if the window would make it smaller. */
  roomWaitMsMax = 0;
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
    return Math.min(this.#dueAt(nowMs), this.#size - this.#records);
  }

  /** The time until records are allowed, in whole milliseconds. */
  waitMs(nowMs: number): number {
    const lengthMs = this.#size * this.recordMs;
    while (
      this.#spent[0] && this.#spent[0].atMs + lengthMs <= nowMs + roundingMs
    ) {
      this.#records -= this.#spent.shift()!.records;
    }
    let dueMs = this.#usedUntilMs + this.#step * this.recordMs;
    for (let n = 0, left = this.#records; left >= this.#size; n++) {
      const { records, atMs } = this.#spent[n]!;
      left -= records;
      dueMs = Math.max(dueMs, atMs + lengthMs);
    }
    // A slow call should not take the last few records of the window just before it has more room.
    const wanted = Math.min(
      this.#dueAt(nowMs),
      this.#spent.at(-1)?.records ?? 0,
    );
    if (this.#records + wanted > this.#size) {
      const roomMs = this.#spent[0]!.atMs + lengthMs;
      if (roomMs - nowMs <= this.roomWaitMsMax) {
        dueMs = Math.max(dueMs, roomMs);
      }
    }
    return Math.max(0, Math.ceil(dueMs - nowMs - roundingMs));
  }

  spend(records: number, nowMs: number): Spent {
    this.#usedUntilMs = this.#paceFrom(nowMs) + records * this.recordMs;
    return this.#add({ records, atMs: nowMs });
  }

  /** Counts the records of a call from a later time on, and without those that were free. */
  correct(spent: Spent, lateMs: number, free: number): void {
    const index = this.#spent.findLastIndex(({ records, atMs }) =>
      records === spent.records && atMs === spent.atMs
    );
    if (index >= 0) this.#records -= this.#spent.splice(index, 1)[0]!.records;
    this.#usedUntilMs -= free * this.recordMs;
    const records = spent.records - free;
    if (records > 0) this.#add({ records, atMs: spent.atMs + lateMs });
  }

  /** The most records in the window. */
  get #size(): number {
    return Math.max(1, Math.floor(this.perSecond));
  }

  /** The pace waits for this many records, because many small calls cost more than a few large ones. */
  get #step(): number {
    return Math.max(1, Math.floor(this.perSecond * rateStepMs / 1_000));
  }

  /** The records of the next call, by the pace alone. */
  #dueAt(nowMs: number): number {
    const due = Math.floor((nowMs - this.#paceFrom(nowMs)) / this.recordMs);
    return Math.max(due, this.#step);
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
