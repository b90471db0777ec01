/**
 * Frees split records that wait for each other at different routers. No router sees such a circle.
 *
 *   Router 1 splits a record into a and b, and router 2 splits another into b and a.
 *   Each first part passes the dedupe stage and arrives. Each second part waits for the other record's ack.
 *   All that is left of each record waits at that stage, so the outcome of its first part is known.
 *   The stage remembers those keys now, and both second parts are dropped.
 */
import type { CompiledStage } from "../../topology/types.ts";
import type { AckTracker } from "../acks/ack_tracker.ts";
import { everySlot } from "../stages/oldest_record.ts";
import type { PipelineRun } from "./pipeline_run.ts";

export function endCrossedWaits(
  runs: readonly PipelineRun[],
  tracker: AckTracker,
): void {
  const waitsForOthers = ({ stages }: PipelineRun) =>
    stages.some(({ dedupe }) => dedupe?.claims.count);
  if (!runs.some(waitsForOthers)) return;
  const places = new Map<number, CompiledStage[]>();
  for (const { stages, pipeline } of runs) {
    for (const [at, { dedupe }] of stages.entries()) {
      for (const { slot } of dedupe?.find(everySlot) ?? []) {
        if (!places.has(slot)) places.set(slot, []);
        places.get(slot)!.push(pipeline.stages[at]!);
      }
    }
  }
  for (const [slot, stages] of places) tracker.waitsAt(slot, stages);
}
