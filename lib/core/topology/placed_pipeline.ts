/**
 * A pipeline with stages that run in other processes. These stages become relay stages, which
 * forward their records and have no output here. The other stages keep their indexes and settings.
 */
import { withStages } from "./pipeline.ts";
import type { CompiledPipeline, CompiledStage, RelayStage } from "./types.ts";

/** Records in one call that relays them to a router, unless the stage sets more. */
export const relayBatchRecords = 5_000;

/** Replaces the stages for which `isElsewhere` is true by relay stages. */
export function placedPipeline(
  pipeline: CompiledPipeline,
  isElsewhere: (stage: CompiledStage) => boolean,
): CompiledPipeline {
  return withStages(
    pipeline,
    (stage) => isElsewhere(stage) ? relayOf(stage) : stage,
  );
}

function relayOf(stage: CompiledStage): RelayStage {
  const { index, id, selector, parallelism, queueRecords, batch, retry } =
    stage;
  return {
    kind: "relay",
    index,
    id,
    // One router takes the records of all keys.
    selector: { ...selector, loadBalance: "round_robin" },
    parallelism,
    queueRecords,
    // A call lasts until consumers have acked its records. Larger batches take the records that gather in
    // the meantime.
    batch: {
      ...batch,
      recordsMax: Math.max(batch.recordsMax, relayBatchRecords),
    },
    retry,
    // Only a router can be unavailable here, and then the records wait for another one.
    onUnavailable: "block",
    routes: { kind: "fixed", targets: [] },
  };
}
