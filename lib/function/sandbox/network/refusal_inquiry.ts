// Pure: no I/O, no clock, no randomness.
/**
 * Finds out whether a record that is refused again and again can ever pass. A costly record may need a full quota,
 * so it first has the server to itself. Then it takes turns with other records:
 *
 *   0 to 60 s   Only the suspect A runs, and is refused each time.
 *   then        B is refused too, although the quota is full. So B will need no minute of its own.
 *               A is refused, C passes, A is refused, D passes, A is refused, E passes.
 *               A is refused once more, and is at fault.
 */
import { quotaFillMs } from "../../../records/flow/scheduling/quota/limits.ts";
import { refusalProofs, refusedTestWeight } from "../limits.ts";

export class RefusalInquiry {
  /** What happens next. */
  step: "suspect" | "test" | "dead letter" = "suspect";
  /** Until then, no other record may use the quota. */
  readonly fullMs: number;
  #proofs = 0;
  #isQuotaUsed = false;

  /** `sinceMs` is the time from which the quota has filled. */
  constructor(readonly sinceMs: number) {
    this.fullMs = sinceMs + quotaFillMs;
  }

  suspectRefused(nowMs: number): void {
    if (nowMs < this.fullMs) return;
    this.step = this.#proofs >= refusalProofs ? "dead letter" : "test";
  }

  testPassed(): void {
    this.#proofs++;
    this.#isQuotaUsed = true;
    this.step = "suspect";
  }

  /** Tests that pass only now and then prove nothing. Returns true if this test has had the full quota too. */
  testFailed(): boolean {
    this.#proofs = Math.max(0, this.#proofs - refusedTestWeight);
    this.step = "suspect";
    return !this.#isQuotaUsed;
  }
}
