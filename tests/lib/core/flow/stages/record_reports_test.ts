import { assertEquals, assertMatch } from "@std/assert";
import { blockedAt } from "../../../../../lib/core/flow/stages/record_reports.ts";
import {
  batchOf,
  recordsOf,
} from "../../../../fixtures/flow/record_buffers.ts";

Deno.test("blockedAt() names the record, and keeps the problem of the failure", () => {
  const problem = { kind: "gap", text: "It failed" } as const;
  const failure = { code: "UNAVAILABLE", message: "It failed", problem };
  const { batch } = batchOf(recordsOf(7));
  batch.failures.set(0, failure);
  const { message, ...rest } = blockedAt(batch, 0);
  assertMatch(message, /^It failed\. .* record 7 in /);
  assertEquals(rest, { code: "UNAVAILABLE", problem });
});
