/** Compiles a pipeline with what its connectors say about their stages. */
import type { BatchPolicy, Stage } from "../../proto/messages/router.ts";
import { codecNamed } from "../../proto/schema.ts";
import { isMirror, mirrorBatch } from "../mirror/options.ts";
import {
  compilePipeline,
  type PipelineResult,
  withStages,
} from "../records/pipeline/pipeline.ts";
import type { CompiledStage } from "../records/pipeline/types.ts";
import { mirrorStages } from "./mirror_paths.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

const policyCodec = codecNamed<BatchPolicy>("conveyor.router.BatchPolicy");

export function compileWithFacts(
  { config, stages, reading }: Plan,
  isStored: boolean,
): PipelineResult {
  const batched = { ...config, stages: stages.map(withBatch) };
  const result = compilePipeline(batched, isStored);
  if (result.kind === "invalid") return result;
  const pipeline = withStages(result.pipeline, (stage) => {
    const planned = stages[stage.index]!, { facts } = planned;
    return {
      ...stage,
      ...fearsLateWrites(stage, planned) && { fearsLateWrites: true },
      ...facts.onlyAppends && { onlyAppends: true },
      ...facts.keysFrom && { keysByContent: true },
      ...facts.overwrites && { overwrites: true },
      ...facts.worksBetweenWrites && { worksBetweenWrites: true },
    };
  });
  if (!reading.letterSink?.facts.worksBetweenWrites) {
    return { kind: "valid", pipeline };
  }
  const deadLetter = { ...pipeline.deadLetter, worksBetweenWrites: true };
  return { kind: "valid", pipeline: { ...pipeline, deadLetter } };
}

/** The graph that a router runs. The stages before and at a mirror stop at a record that fails. */
export function runnable({ running }: Plan): PipelineResult {
  const { compiled, stages, reading } = running;
  // A router of another version may have stored options that this version refuses. They can be a mirror's.
  if (stages.some(({ spec, options }) => spec?.loadMirror && !options)) {
    return { kind: "invalid", faults: reading.faults.withoutValues() };
  }
  if (compiled.kind === "invalid") return compiled;
  const stopping = mirrorStages(running);
  const pipeline = withStages(
    compiled.pipeline,
    (stage) =>
      stopping.has(stage.id)
        ? { ...stage, stopsAtFailure: true, fearsLateWrites: false }
        : stage,
  );
  return { kind: "valid", pipeline };
}

/** A mirror orders its rows by their versions, and consumers that pull drop repeats. */
function fearsLateWrites(
  stage: CompiledStage,
  { options, facts }: PlannedStage,
): boolean {
  const { hosted } = stage.selector;
  if (hosted?.kind === "function") return hosted.network !== undefined;
  return stage.kind === "sink" && stage.delivery !== "pull" &&
    !isMirror(options) && !facts.stopsLateWrites;
}

/** A stage that sets only the size of its batches keeps the linger of its connector. */
function withBatch({ config, options, facts }: PlannedStage): Stage {
  const defaults = facts.batch ?? (isMirror(options) ? mirrorBatch : undefined);
  if (defaults === undefined || config.batch?.linger) return config;
  // Encoding and decoding fills in the missing fields.
  const batch = policyCodec.decode(policyCodec.encode(defaults));
  // Without a linger no batch waits to be full, so a small queue only makes batches smaller.
  const room = !batch.linger && config.queueRecords || Infinity;
  const maxRecords = Math.min(batch.maxRecords, room);
  return {
    ...config,
    batch: {
      ...config.batch ?? { ...batch, maxRecords },
      linger: batch.linger,
    },
  };
}
