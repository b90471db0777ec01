/** Finds the age of a stage's oldest record when an operator asks, so the flow keeps nothing for this purpose. */
import type { FlowContext } from "../flow_context.ts";
import type { Sighting } from "../traces/sighting.ts";

/** With this set, a search finds the records that pass a test. */
export function slotsWhere(
  has: (slot: number) => boolean,
): ReadonlySet<number> {
  return Object.assign(new Set<number>(), { has });
}

export const everySlot: ReadonlySet<number> = slotsWhere(() => true);

/** Time since the earliest record arrived in this process. Each queue has its oldest record first. */
export function oldestMsIn(
  queues: readonly Iterable<Sighting>[],
  { tracker, ports }: Pick<FlowContext, "tracker" | "ports">,
): number {
  const nowMs = ports.clock.monotonicMs();
  let earliestMs = nowMs;
  for (const [first] of queues) {
    if (first === undefined) continue;
    const { arrival } = tracker.originOf(first.slot).batch;
    earliestMs = Math.min(earliestMs, arrival?.atMs ?? first.sinceMs ?? nowMs);
  }
  return nowMs - earliestMs;
}
