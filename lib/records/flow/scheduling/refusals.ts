// Pure: no I/O, no clock, no randomness.
/** Remembers what the answer "busy" has meant at a stage: a quota, or a record that the service cannot take. */
import { turnedAwayMax } from "../../limits.ts";
import { quotaFillMs, quotaKnownMs } from "./limits.ts";

export class Refusals {
  /** The last time at which refused records passed after all, and at which a quota held records back. */
  #passedMs = -Infinity;
  #pacedMs = -Infinity;
  #meansRecord = false;

  /** Refusals of the same records after which an inquiry begins. */
  get patience(): number {
    return this.#meansRecord ? 0 : turnedAwayMax;
  }

  mayHaveQuota(nowMs: number): boolean {
    return nowMs - this.#passedMs < quotaKnownMs;
  }

  isPaced(nowMs: number): boolean {
    return nowMs - this.#pacedMs < quotaFillMs;
  }

  /** Notes that records wait until a quota has filled. */
  waited(nowMs: number): void {
    this.#pacedMs = nowMs;
  }

  /** Notes that records have passed which were first refused at `refusedMs`. */
  passed(refusedMs: number, nowMs: number): void {
    // A single time can have been an outage.
    const calmMs = refusedMs - this.#passedMs;
    if (calmMs >= 0 && calmMs < quotaFillMs) this.#pacedMs = nowMs;
    this.#passedMs = nowMs;
    this.#meansRecord = false;
  }

  /** Notes that a refused record was bad. Returns true if the service shows no quota. */
  convicted(nowMs: number): boolean {
    return this.#meansRecord = !this.mayHaveQuota(nowMs);
  }
}
