// Pure: no I/O, no clock, no randomness.
/** Keeps a settled record on the way to the sinks that a reset has chosen. A replay of its dead letter does the same. */
import { reachable } from "../../topology/graph.ts";
import { targetsOf } from "../../topology/route.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import type { FlowContext } from "../flow_context.ts";

/** The ids of the only sinks that may get the record. Undefined for all sinks. */
export function chosenSinks(
  { tracker, replays }: FlowContext,
  slot: number,
): readonly string[] | undefined {
  return tracker.rewoundOf(slot)?.sinks ?? replays.get(slot)?.onlySinks;
}

/** Returns the test whether a stage leads to none of the chosen sinks of the record in a slot. */
export function leadsAstray(
  context: FlowContext,
  { stages }: CompiledPipeline,
  stage: number,
): (slot: number) => boolean {
  const next = stages.map(({ routes }) => targetsOf(routes));
  const behind = Array.from(reachable(next, [stage]), (at) => stages[at]!.id);
  return (slot) =>
    chosenSinks(context, slot)?.every((id) => !behind.includes(id)) ?? false;
}
