/**
 * A pipeline with stages that run in other processes. These stages become relay stages, which
 * forward their records and have no output here. The other stages keep their indexes and settings.
 */
import { relayBatchRecords } from "../limits.ts";
import { withStages } from "./pipeline.ts";
import type { CompiledPipeline, CompiledStage, RelayStage } from "./types.ts";

/** Replaces the stages for which `isElsewhere` is true by relay stages, except sources. */
export function placedPipeline(
  pipeline: CompiledPipeline,
  isElsewhere: (stageId: string) => boolean,
): CompiledPipeline {
  return withStages(
    pipeline,
    (stage) =>
      stage.kind !== "source" && isElsewhere(stage.id) ? relayOf(stage) : stage,
  );
}

function relayOf(stage: CompiledStage): RelayStage {
  const { index, id, selector, parallelism, queueRecords, batch, retry } =
    stage;
  return {
    kind: "relay",
    index,
    id,
    // One sidecar runs the stage for all keys.
    selector: { ...selector, loadBalance: "round_robin" },
    parallelism,
    queueRecords,
    // A call lasts until all later stages are done. Larger batches take the records that gather in
    // the meantime.
    batch: {
      ...batch,
      recordsMax: Math.max(batch.recordsMax, relayBatchRecords),
    },
    retry,
    // The process that runs the stage handles an unavailable service. Here only the sidecar can be
    // unavailable, until its stages move.
    onUnavailable: "block",
    routes: { kind: "fixed", targets: [] },
  };
}
