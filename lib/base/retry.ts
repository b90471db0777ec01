// Pure: no I/O, no clock, no randomness.
/**
 * Computes the pause before a retry, and classifies status codes. If a service fails for records of
 * a pipeline, `error_policy.ts` decides what is at fault.
 */
import { Code } from "./errors.ts";
import type { Random } from "./random.ts";

/** True if a retry of the same call can succeed soon. */
export function isTransient(code: Code): boolean {
  return code === Code.Unavailable || code === Code.ResourceExhausted ||
    code === Code.Aborted || code === Code.DeadlineExceeded;
}

/**
 * The retry policy of a call. Pauses grow by a factor, and a random part of up to half is
 * subtracted.
 */
export interface RetryPolicy {
  /** Maximum number of attempts, including the first. @default 4 */
  readonly maxAttempts?: number;
  /** Pause before the second attempt, in ms. @default 100 */
  readonly initialBackoffMs?: number;
  /** Largest pause, in ms. @default 5000 */
  readonly maxBackoffMs?: number;
  /** Factor from one pause to the next. @default 2 */
  readonly multiplier?: number;
}

/**
 * The pause in ms after `attempts` failed attempts. `leastMs` is the pause that the server asked
 * for.
 */
export function backoffMs(
  policy: Required<RetryPolicy>,
  attempts: number,
  random: Random,
  leastMs = 0,
): number {
  const full = Math.min(
    policy.maxBackoffMs,
    policy.initialBackoffMs * policy.multiplier ** (attempts - 1),
  );
  return Math.max(leastMs, full * (0.5 + random() / 2));
}
