import { assertEquals, assertMatch } from "@std/assert";
import { waitingAt } from "../../../../../lib/records/flow/stages/record_reports.ts";
import {
  batchOf,
  recordsOf,
} from "../../../../fixtures/flow/record_buffers.ts";

Deno.test("waitingAt() names the record, and keeps the problem of the failure", () => {
  const problem = { kind: "gap", text: "It failed" } as const;
  const failure = { code: "UNAVAILABLE", message: "It failed", problem };
  const { message, ...rest } = waitingAt(
    batchOf(recordsOf(7)).batch,
    0,
    failure,
  );
  assertMatch(message, /^It failed\. The stage waits at record 7 in /);
  assertEquals(rest, { code: "UNAVAILABLE", problem });
});
