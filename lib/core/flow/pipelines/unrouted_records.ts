/**
 * Ends the records that no stage takes or on which a condition fails, and keeps their replay from the stages that have
 * them.
 *
 * Take the edges `in -> archive`, and `in -> review` with a condition that fails on a record:
 * 1. The record goes to archive. It also becomes a dead letter of `in`, which notes "archive".
 * 2. After the condition is mended, the replay takes both edges, and its branch to archive ends at once.
 */
import { takersOfFailed, towardGoals } from "../../topology/replay_routes.ts";
import type { Routed } from "../../topology/route.ts";
import { firstPositions } from "../calls/lane_batch.ts";
import { conditionFailure, noRoute } from "../failure.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { StageRun } from "../stages/stage_run.ts";

/** `found` has the routes before a replay narrows them. Each stage in them has the record. */
export function endUnrouted(
  stage: StageRun,
  buffer: RecordBuffer,
  unrouted: Records,
  found: Routed,
): void {
  const { run, counters, deadLetters } = stage;
  const takers = takersOfFailed(found);
  const isFilter = run.pipeline.unrouted === "filter";
  const slots = new Uint32Array(buffer.countOf(unrouted));
  run.context.counters.unrouted += slots.length;
  let filtered = 0;
  for (let n = 0; n < slots.length; n++) {
    const i = unrouted === "all" ? n : unrouted[n]!;
    const slot = buffer.slots[i]!;
    const reason = found.failures?.get(i);
    if (reason === undefined && isFilter) {
      slots[filtered++] = slot;
      continue;
    }
    const ids = takers.get(i)?.map((at) => run.pipeline.stages[at]!.id) ?? [];
    const sentTo = new Set([...sentBefore(stage, slot), ...ids]);
    deadLetters.add(buffer, i, {
      ...reason === undefined ? noRoute : conditionFailure(reason, [...sentTo]),
      ...sentTo.size > 0 && { sentTo: [...sentTo] },
    });
  }
  counters.filtered += filtered;
  counters.unrouted += filtered;
  if (filtered > 0) run.settle(slots.subarray(0, filtered));
}

/** Narrows the routes of the replayed records that have a goal. */
export function replayRoutes(
  { run, settings }: StageRun,
  { view, slots }: RecordBuffer,
  routed: Routed,
): Routed {
  const goalOf = (i: number) => run.context.replays.get(slots[i]!)?.goal;
  if (!firstPositions(view.count).some(goalOf)) return routed;
  return towardGoals(run.pipeline, settings.index, routed, view.count, goalOf);
}

/** The ids of the stages that got a replayed record from this stage before. */
function sentBefore(
  { run, settings }: StageRun,
  slot: number,
): readonly string[] {
  const sentOn = run.context.replays.get(slot)?.sentOn;
  return sentOn?.from === settings.id ? sentOn.to : [];
}
