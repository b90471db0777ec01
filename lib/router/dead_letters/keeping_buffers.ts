/** Finds the buffers that can still have the records of discarded dead letters. */
import type { KeepingBuffer } from "../../../proto/messages/dead_letters.ts";
import { timestampOf } from "../../base/wire_time.ts";
import { storedPlan } from "../../pipelines/plan/stored_plan.ts";
import type { HasPipelines } from "../handlers/shown_calls.ts";

/** The time counts from now, because a buffer settles a record only after all records before it. */
export function keepingBuffers(
  { pipelines }: HasPipelines,
  shownIds: Iterable<string>,
  nowMs: number,
): KeepingBuffer[] {
  return [...new Set(shownIds)].flatMap((pipelineId) => {
    const pipeline = pipelines.shownAs(pipelineId);
    const keepMs = pipeline && storedPlan(pipeline).reading.buffer?.keep;
    return keepMs ? { pipelineId, until: timestampOf(nowMs + keepMs) } : [];
  });
}
