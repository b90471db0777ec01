// Pure: no I/O, no clock, no randomness.
/** Remembers what the answer "busy" has meant at a stage: a quota, or a record that the service cannot take. */
import { quotaKnownMs } from "./limits.ts";
import { quotaFillMs } from "./quota/limits.ts";
import { knownRefusalMs } from "../../limits.ts";

export class Refusals {
  /** The last time at which refused records passed after all, and at which a quota held records back. */
  #passedMs = -Infinity;
  #pacedMs = -Infinity;
  /** The words with which the latest bad record was refused, if the service showed no quota then. */
  #ofRecord: string | undefined;
  /** The bad records in a row that have got these words. */
  #records = 0;

  /** True if a refused record has ever passed. */
  get hasShownQuota(): boolean {
    return this.#passedMs > -Infinity;
  }

  /** For how long a record with this refusal has the service to itself, before other records are tested. */
  patienceMs(message: string): number {
    return this.meansRecord(message)
      ? knownRefusalMs / this.#records ** 2
      : quotaFillMs;
  }

  /** True if these words have meant a bad record. */
  meansRecord(message: string): boolean {
    return this.#ofRecord === withoutNumbers(message);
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
    this.#ofRecord = undefined;
  }

  /** Notes that a refused record was bad. Returns true if the service shows no quota. */
  convicted(message: string, nowMs: number): boolean {
    const hasQuota = nowMs - this.#passedMs < quotaKnownMs;
    this.#records = this.meansRecord(message) ? this.#records + 1 : 1;
    this.#ofRecord = hasQuota ? undefined : withoutNumbers(message);
    return !hasQuota;
  }
}

/** Counts and ids differ between two refusals with the same reason. */
function withoutNumbers(message: string): string {
  return message.split(/\s/).filter((word) => !/\d/.test(word)).join(" ");
}
