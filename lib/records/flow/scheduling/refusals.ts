// Pure: no I/O, no clock, no randomness.
/**
 * Remembers what the answer "busy" has meant at a stage: a quota, or a record that the service cannot take.
 *
 * The first bad record costs a minute. Further ones cost less, unless a refused record has passed within `quotaKnownMs`:
 *
 * - The stage tries the next records, up to `waitSharersMax` if they have no key. The good ones pass, and the refused
 *   ones share one more minute.
 * - A reason such as "out of memory" names a size, and no quota. The next record with that reason is tested at once.
 *   Any other reason can also mean a costly good record, and so can an empty one.
 */
import { quotaKnownMs, tokenWaitMsMax } from "./limits.ts";
import { quotaFillMs } from "./quota/limits.ts";

export class Refusals {
  /** The last time at which refused records passed after all, and at which a quota held records back. */
  #passedMs = -Infinity;
  #pacedMs = -Infinity;
  #tokenDueMs = -Infinity;
  /** The words with which the latest bad record was refused, if the service showed no quota then. */
  #ofRecord: string | undefined;
  #convictedMs = -Infinity;

  /** True if a refused record has ever passed. */
  get hasShownQuota(): boolean {
    return this.#passedMs > -Infinity;
  }

  get passedMs(): number {
    return this.#passedMs;
  }

  /** True if these words have meant a bad record since this time. */
  meansRecord(message: string, sinceMs = -Infinity): boolean {
    return this.#convictedMs >= sinceMs &&
      this.#ofRecord === withoutNumbers(message);
  }

  /** True until twice the time has passed that refused records have just waited for their quota. */
  expectsToken(nowMs: number): boolean {
    return nowMs < this.#tokenDueMs;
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
    const waitMs = Math.min(tokenWaitMsMax, 2 * (nowMs - refusedMs));
    this.#tokenDueMs = Math.max(this.#tokenDueMs, nowMs + waitMs);
    this.#ofRecord = undefined;
  }

  /** Notes that a refused record was bad. Returns true if the service shows no quota. */
  convicted(message: string, nowMs: number): boolean {
    const hasQuota = nowMs - this.#passedMs < quotaKnownMs;
    this.#convictedMs = nowMs;
    this.#ofRecord = hasQuota ? undefined : withoutNumbers(message);
    return !hasQuota;
  }
}

/** Counts and ids differ between two refusals with the same reason. */
function withoutNumbers(message: string): string {
  return message.split(/\s/).filter((word) => !/\d/.test(word)).join(" ");
}
