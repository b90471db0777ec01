/** A reset can send a settled record to some sinks only. A replay of its dead letter does the same. */
import type { FlowContext } from "../flow_context.ts";

/** The ids of the only sinks that may get the record. Undefined for all sinks. */
export function chosenSinks(
  { tracker, replays }: FlowContext,
  slot: number,
): readonly string[] | undefined {
  return tracker.rewoundOf(slot)?.sinks ?? replays.get(slot)?.onlySinks;
}
