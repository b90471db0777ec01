/** The parts of a pipeline's configuration that depend on its connectors. */
import { codecOf } from "../../../proto/codec.ts";
import type {
  BatchPolicy,
  PipelineConfig,
  Stage,
} from "../../../proto/messages/router.ts";
import { schema } from "../../../proto/schema.ts";
import type { FieldViolation } from "../../base/errors.ts";
import { withBufferStages } from "../../records/pipeline/buffer_stages.ts";
import { Faults } from "../../records/pipeline/faults.ts";
import { connectorOf } from "../../records/pipeline/hosted_settings.ts";
import { longForm } from "../../records/pipeline/long_form.ts";
import { compilePipeline } from "../../records/pipeline/pipeline.ts";
import { isMirror, mirrorBatch } from "../parts/mirror_options.ts";
import { bufferFaults } from "./buffer_checks.ts";
import { readOptions, resolvedOptions, specOf } from "./connector_options.ts";
import { edgeFaults } from "./edge_checks.ts";
import { mirrorFaults } from "./mirror_paths.ts";

const batchCodec = codecOf<BatchPolicy>(
  schema.lookupType("conveyor.router.BatchPolicy"),
);

/** Checks a pipeline as a user wrote it, without a server. `config` is the form to store. */
export function checkPipeline(written: PipelineConfig): {
  readonly config: PipelineConfig;
  readonly faults: readonly FieldViolation[];
} {
  const { config, faults, writtenAt } = longForm(written);
  const compiled = compilePipeline(config);
  const others = [
    ...compiled.kind === "invalid"
      ? compiled.faults
      : mirrorFaults(config, compiled.pipeline),
    ...bufferFaults(config, compiled.kind === "valid"),
  ].map(writtenAt);
  // A misspelt stage in a chain is a fault of two edges.
  const distinct = new Map(others.map((each) => [JSON.stringify(each), each]));
  return {
    config,
    faults: [
      ...faults,
      ...distinct.values(),
      ...hostedFaults(config),
      ...edgeFaults(config),
    ],
  };
}

function hostedFaults({ stages }: PipelineConfig): readonly FieldViolation[] {
  const faults = new Faults();
  stages.forEach((stage, at) => {
    const connector = connectorOf(stage);
    if (connector) readOptions(connector, `stages[${at}].connector`, faults);
  });
  return faults.list();
}

/** The pipeline that a router runs for a stored one. Throws if a connector is not valid here. */
export function runnableConfig(stored: PipelineConfig): PipelineConfig {
  const config = withBufferStages(stored);
  return { ...config, stages: config.stages.map(withBatch) };
}

/** A stage that sets only the size of its batches keeps the linger of its connector. */
function withBatch(stage: Stage): Stage {
  const connector = connectorOf(stage);
  if (connector === undefined || stage.batch?.linger) return stage;
  const spec = specOf(connector);
  const options = (spec?.batch || spec?.loadMirror) &&
    resolvedOptions(connector);
  const defaults = spec?.batch?.(options) ??
    (isMirror(options) ? mirrorBatch : undefined);
  if (defaults === undefined) return stage;
  // Encoding and decoding fills in the missing fields.
  const batch = batchCodec.decode(batchCodec.encode(defaults));
  return { ...stage, batch: { ...stage.batch ?? batch, linger: batch.linger } };
}
