// Pure: no I/O, no clock, no randomness.
/** Remembers whether the answers "busy" at a stage have lately shown a quota. */
import { quotaFillMs } from "./quota/limits.ts";

export class Refusals {
  /** The last time at which refused records passed after all, and at which a quota held records back. */
  #passedMs = -Infinity;
  #pacedMs = -Infinity;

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
  }
}
