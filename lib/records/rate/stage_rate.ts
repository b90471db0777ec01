// Pure: no I/O, no clock, no randomness.
/** The `rate` of a stage in one process. All lanes and all versions of the stage share it. */
import { rateCallsKept, rateLookMsMax } from "../limits.ts";
import { RateWindow, type Spent } from "./rate_window.ts";

export class StageRate {
  readonly #window: RateWindow;
  /** The durations of the latest calls. */
  readonly #callsMs: number[] = [];
  /** The records of the call that is about to begin. */
  #unsent: Spent | undefined;
  #limitsUntilMs = -Infinity;

  constructor(perSecond: number) {
    this.#window = new RateWindow(perSecond);
  }

  get perSecond(): number {
    return this.#window.perSecond;
  }

  set perSecond(value: number) {
    this.#window.perSecond = value;
  }

  /** The most records that a call can have now. */
  allowed(nowMs: number): number {
    return this.#window.allowed(nowMs);
  }

  /** Notes that records wait for the rate. Returns the time after which the stage should ask again. */
  waitMs(nowMs: number): number {
    const ms = Math.min(this.#window.waitMs(nowMs), rateLookMsMax);
    const callMs = this.#window.savedMsMax;
    if (ms > 0) this.#limitsUntilMs = nowMs + ms + callMs + rateLookMsMax;
    return ms;
  }

  /** Counts the records of a request, just before it is sent. */
  spend(records: number, nowMs: number): void {
    this.#unsent = this.#window.spend(records, nowMs);
  }

  /** True if records have waited for the rate lately. */
  isLimiting(nowMs: number): boolean {
    return nowMs < this.#limitsUntilMs;
  }

  /**
   * Returns the function that ends the call. If a call is slower than those before it, its records may have arrived
   * late by that much. For example, a first call opens a connection.
   */
  beginCall(startMs: number): (endMs: number) => void {
    const spent = this.#unsent, usualMs = Math.max(0, ...this.#callsMs);
    this.#unsent = undefined;
    return (endMs) => {
      const ms = this.#window.savedMsMax = endMs - startMs;
      if (this.#callsMs.push(ms) > rateCallsKept) this.#callsMs.shift();
      if (spent && ms > usualMs) this.#window.delay(spent, ms - usualMs);
    };
  }
}
