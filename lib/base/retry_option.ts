// Pure: no I/O, no clock, no randomness.
/** Checks the option `retry`. */
import {
  retryAttempts,
  retryBackoffMs,
  retryBackoffMsMax,
  retryMultiplier,
} from "./limits.ts";
import {
  integerOption,
  numberOption,
  requiredObject,
  timeOption,
} from "./options.ts";
import type { RetryPolicy } from "./retry.ts";

/** Fills in the defaults of `policy`. Throws InvalidArgument for a value out of range. */
export function resolveRetryPolicy(
  policy: RetryPolicy = {},
): Required<RetryPolicy> {
  requiredObject("retry", policy);
  const initialBackoffMs = timeOption(
    "retry.initialBackoffMs",
    policy.initialBackoffMs,
    retryBackoffMs,
  );
  return {
    maxAttempts: integerOption(
      "retry.maxAttempts",
      policy.maxAttempts,
      retryAttempts,
      1,
      1_000,
    ),
    initialBackoffMs,
    maxBackoffMs: timeOption(
      "retry.maxBackoffMs",
      policy.maxBackoffMs,
      Math.max(initialBackoffMs, retryBackoffMsMax),
      initialBackoffMs,
    ),
    multiplier: numberOption(
      "retry.multiplier",
      policy.multiplier,
      retryMultiplier,
      1,
      100,
    ),
  };
}
