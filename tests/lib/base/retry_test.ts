import { assert, assertEquals } from "@std/assert";
import { blamesRecord } from "../../../lib/base/thrown_errors.ts";
import { backoffMs, isTransient } from "../../../lib/base/retry.ts";
import { resolveRetryPolicy } from "../../../lib/base/retry_option.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";

const codes = Object.values(Code).filter((code) => typeof code === "number");
const isOfRecord = (code: Code) => blamesRecord(new ConveyorError(code, "no"));

Deno.test("blamesRecord() is true for errors that other records would not cause", () => {
  assertEquals(codes.filter(isOfRecord), [
    Code.InvalidArgument,
    Code.OutOfRange,
    Code.DataLoss,
  ]);
});

Deno.test("isTransient() is true only for failures of the service", () => {
  const transient = codes.filter(isTransient);
  assertEquals(transient.length, 4);
  assert(!transient.some(isOfRecord));
});

Deno.test("backoffMs() grows to its maximum, and varies by up to half", () => {
  const policy = resolveRetryPolicy({
    initialBackoffMs: 100,
    maxBackoffMs: 350,
  });
  const full = [1, 2, 3, 50].map((attempts) =>
    backoffMs(policy, attempts, () => 1)
  );
  assertEquals(full, [100, 200, 350, 350]);
  assertEquals(backoffMs(policy, 1, () => 0), 50);
});
