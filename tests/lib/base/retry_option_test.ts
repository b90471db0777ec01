import { assertEquals, assertThrows } from "@std/assert";
import { resolveRetryPolicy } from "../../../lib/base/retry_option.ts";
import { ConveyorError } from "../../../lib/base/errors.ts";

Deno.test("resolveRetryPolicy() names an option that is out of range", () => {
  const cases: [object, string][] = [
    [{ maxAttempts: 0 }, "retry.maxAttempts"],
    [{ initialBackoffMs: -1 }, "retry.initialBackoffMs"],
    [{ initialBackoffMs: 50, maxBackoffMs: 49 }, "retry.maxBackoffMs"],
    [{ multiplier: NaN }, "retry.multiplier"],
  ];
  for (const [policy, field] of cases) {
    const error = assertThrows(() => resolveRetryPolicy(policy), ConveyorError);
    assertEquals(error.details[0]?.field, field);
  }
});
