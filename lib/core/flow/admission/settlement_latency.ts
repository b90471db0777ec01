/**
 * Measures the time from the arrival of records to their settlement. Records of a batch that are acked together are
 * one observation.
 */
import {
  type Arrival,
  type InboundBatch,
  Outcome,
} from "../acks/inbound_batch.ts";
import type { FlowContext } from "../flow_context.ts";
import type { Admitted } from "./admission.ts";

export function arrivalOf(
  atMs: number,
  admitted: readonly Admitted[],
): Arrival {
  const stages = [];
  for (const { sourceId, entries } of admitted) {
    for (const { run, stage } of entries) {
      stages.push({ sourceId, counters: run.stages[stage]!.counters });
    }
  }
  return { atMs, stages };
}

/** Measures the records of the batch that were just settled. `settled` is their number. */
export function measureSettled(
  { counters, ports }: FlowContext,
  batch: InboundBatch,
  settled: number,
): void {
  if (settled === 0 || batch.arrival === undefined) return;
  const { atMs, stages } = batch.arrival;
  const nowMs = ports.clock.monotonicMs();
  const ms = nowMs - atMs;
  counters.latency.observe(ms, settled);
  const hasOneSource = stages[0]?.sourceId === stages.at(-1)?.sourceId;
  const bySource = hasOneSource ? undefined : settledBySource(batch);
  for (const stage of stages) {
    const count = bySource ? bySource.get(stage.sourceId) ?? 0 : settled;
    stage.counters.latency.observe(ms, count);
    if (count > 0) stage.counters.settledMs = nowMs;
  }
}

function settledBySource(
  { ids, fresh, freshCount, outcomes }: InboundBatch,
): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const place of fresh.subarray(0, freshCount)) {
    if (outcomes[place] !== Outcome.Accepted) continue;
    const sourceId = ids.sourceIds[place]!;
    counts.set(sourceId, (counts.get(sourceId) ?? 0) + 1);
  }
  return counts;
}
