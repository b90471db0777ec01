import { assertEquals } from "@std/assert";
import type { LogFields } from "../../../../lib/base/log.ts";
import {
  DeadLetterLog,
  deadLetterLogMs,
} from "../../../../lib/core/flow/dead_letter_log.ts";
import type { FailedRecord } from "../../../../lib/core/flow/ports.ts";
import { VirtualTime } from "../../../fixtures/time/virtual_time.ts";

Deno.test("DeadLetterLog writes one line a minute for each cause, with the number of other records", () => {
  const lines: LogFields[] = [];
  const time = new VirtualTime();
  const log = new DeadLetterLog(
    time,
    (_, fields = {}) => void lines.push(fields),
  );
  const letter = (stageId: string, errorMessage: string): FailedRecord => ({
    record: new Uint8Array(0),
    lineage: 0,
    pipelineId: "orders",
    stageId,
    errorCode: "NOT_FOUND",
    errorMessage,
    attempts: 4,
    firstFailureMs: 0,
    lastFailureMs: 0,
    replayOf: undefined,
  });
  for (let n = 1; n <= 5; n++) log.note(letter("archive", `no customer ${n}`));
  log.note(letter("search", "no customer 1"));
  time.pass(deadLetterLogMs);
  log.note(letter("archive", "no customer 6"));
  const line = { pipeline: "orders", stage: "archive" };
  assertEquals(lines, [
    { ...line, reason: "NOT_FOUND: no customer 1" },
    { ...line, stage: "search", reason: "NOT_FOUND: no customer 1" },
    { ...line, reason: "NOT_FOUND: no customer 6", othersSinceLastLine: 4 },
  ]);
});
