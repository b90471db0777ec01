import { assertEquals } from "@std/assert";
import { resolveRetryPolicy } from "../../../../../lib/base/retry.ts";
import { Breaker } from "../../../../../lib/records/flow/stages/breaker.ts";

const policy = resolveRetryPolicy({ initialBackoffMs: 100, maxBackoffMs: 400 });
const whole = () => 1 - 2 ** -32;

Deno.test("Breaker blocks calls after a failure, and then allows one test call", () => {
  const breaker = new Breaker(policy);
  assertEquals(breaker.allows(0), true);
  breaker.failed(0, whole);
  const waitMs = breaker.waitMs(0);
  assertEquals(waitMs > 0, true);
  assertEquals(breaker.allows(waitMs - 1), false);
  assertEquals(breaker.allows(waitMs), true);
  breaker.called();
  assertEquals(breaker.allows(waitMs), false);
  assertEquals(breaker.waitMs(waitMs), Infinity);
});

Deno.test("Breaker waits longer after each failed test call", () => {
  const breaker = new Breaker(policy);
  breaker.failed(0, whole);
  const first = breaker.waitMs(0);
  breaker.called();
  breaker.failed(first, whole);
  assertEquals(breaker.failures, 2);
  assertEquals(breaker.waitMs(first) > first, true);
});

Deno.test("Breaker waits at least as long as the instance asks", () => {
  const breaker = new Breaker(policy);
  breaker.failed(0, whole, 5_000);
  assertEquals(breaker.waitMs(0), 5_000);
  const other = new Breaker(policy);
  other.failed(0, whole, 1);
  assertEquals(other.waitMs(0) > 1, true);
});

Deno.test("Breaker counts calls that fail together as one failure", () => {
  const breaker = new Breaker(policy);
  breaker.failed(0, whole);
  breaker.failed(1, whole);
  assertEquals(breaker.failures, 1);
});
