import { assertEquals } from "@std/assert";
import { idleStatus } from "../../../../lib/router/handlers/stage_status.ts";
import { progressOf } from "../../../../lib/router/status/pipeline_progress.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import { pipelineConfig } from "../../../fixtures/flow/pipelines.ts";

function stored(more: object) {
  const config = configCodec.encode(pipelineConfig({ id: "p", ...more }));
  return { pipelineId: "p", enabled: true, config };
}

const plain = stored({});
const buffered = stored({ buffer: { name: "disk", options: "{}" } });

/** Two processes, of which the second has settled a record at this stage. */
function settledAt(stageId: string) {
  const out = { ...idleStatus, recordsBuffered: 2n, oldestMs: 700n };
  const reports = [
    { p: { stages: { out }, counts: {} } },
    { p: { stages: {}, counts: { [stageId]: { hasSettled: true } } } },
  ];
  return { reports, isComplete: true };
}

Deno.test("progressOf() adds up the processes, and an ack of a buffer settles nothing", () => {
  assertEquals(progressOf(plain, settledAt("in")), {
    hasSettled: true,
    hasRecords: true,
    oldestMs: 700,
    isComplete: true,
  });
  assertEquals(progressOf(buffered, settledAt("in")).hasSettled, false);
  assertEquals(
    progressOf(buffered, settledAt("in.from-buffer")).hasSettled,
    true,
  );
});

Deno.test("progressOf() counts the records in a buffer, and the age of any lag", () => {
  const withLagAt = (stageId: string) => {
    const lags = new Map([[stageId, { amount: 5n, ageMs: 900n }]]);
    const none = { reports: [], isComplete: true };
    const { hasRecords, oldestMs } = progressOf(buffered, none, lags);
    return [hasRecords, oldestMs];
  };
  assertEquals(withLagAt("in.from-buffer"), [true, 900]);
  assertEquals(withLagAt("in"), [false, 900]);
});
