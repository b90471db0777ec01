// Pure: no I/O, no clock, no randomness.
/** Remembers what the answer "busy" has meant at a stage: a quota, or a record that the service cannot take. */
import { turnedAwayMax } from "../../limits.ts";
import { quotaKnownMs } from "./limits.ts";

export class Refusals {
  /** The last two times at which refused records passed after all. */
  #passedMs = -Infinity;
  #passedBeforeMs = -Infinity;
  #meansRecord = false;

  /** Refusals of the same records after which an inquiry begins. */
  get patience(): number {
    return this.#meansRecord ? 0 : turnedAwayMax;
  }

  mayHaveQuota(nowMs: number): boolean {
    return nowMs - this.#passedMs < quotaKnownMs;
  }

  /** A single time can have been an outage. */
  isPaced(nowMs: number): boolean {
    return nowMs - this.#passedBeforeMs < quotaKnownMs;
  }

  /** Notes that records have passed which were first refused at `refusedMs`. */
  passed(refusedMs: number, nowMs: number): void {
    if (refusedMs >= this.#passedMs) this.#passedBeforeMs = this.#passedMs;
    this.#passedMs = nowMs;
    this.#meansRecord = false;
  }

  /** Notes that a refused record was bad. Returns true if the service shows no quota. */
  convicted(nowMs: number): boolean {
    return this.#meansRecord = !this.mayHaveQuota(nowMs);
  }
}
