// Pure: no I/O, no clock, no randomness.
/**
 * Avoids an instance that failed, for a growing pause. After each pause, one call tests the instance while other
 * calls still avoid it.
 */
import type { Random } from "../../../base/random.ts";
import { backoffMs, type RetryPolicy } from "../../../base/retry.ts";

export class Breaker {
  readonly #policy: Required<RetryPolicy>;
  #failures = 0;
  #openUntilMs = 0;
  #probing = false;

  /** Uses the pauses of the policy, but not its number of attempts. */
  constructor(policy: Required<RetryPolicy>) {
    this.#policy = policy;
  }

  /** Failures since the last success. */
  get failures(): number {
    return this.#failures;
  }

  /** True if a call is allowed now. */
  allows(nowMs: number): boolean {
    return this.#failures === 0 ||
      !this.#probing && nowMs >= this.#openUntilMs;
  }

  /** Time until the next call is allowed, in ms. Infinity while a test call is in flight. */
  waitMs(nowMs: number): number {
    if (this.#failures === 0) return 0;
    return this.#probing ? Infinity : Math.max(0, this.#openUntilMs - nowMs);
  }

  /** Notes a call to the instance. */
  called(): void {
    if (this.#failures > 0) this.#probing = true;
  }

  /** Notes a failed call that was the instance's fault. The instance asked for a pause of at least `leastMs`. */
  failed(nowMs: number, random: Random, leastMs?: number): void {
    // Calls that were in flight together also fail together. They count as one failure.
    if (!this.#probing && nowMs < this.#openUntilMs) return;
    this.#probing = false;
    this.#failures++;
    this.#openUntilMs = nowMs +
      backoffMs(this.#policy, this.#failures, random, leastMs);
  }
}
