/** The parts of a pipeline's configuration that depend on its connectors. */
import { codecOf } from "../../../proto/codec.ts";
import type {
  BatchPolicy,
  PipelineConfig,
  Stage,
} from "../../../proto/messages/router.ts";
import { schema } from "../../../proto/schema.ts";
import { type FieldViolation, quote } from "../../base/errors.ts";
import { hostedName } from "../../metadata/state/pipeline_outline.ts";
import { isMirror, mirrorBatch } from "../../mirror/options.ts";
import { withBufferStages } from "../../records/pipeline/buffer_stages.ts";
import { Faults } from "../../records/pipeline/faults.ts";
import { connectorOf } from "../../records/pipeline/hosted_settings.ts";
import { longForm } from "../../records/pipeline/long_form.ts";
import { compilePipeline } from "../../records/pipeline/pipeline.ts";
import { bufferFaults } from "./buffer_checks.ts";
import { readOptions, resolvedOptions, specOf } from "./connector_options.ts";
import { edgeFaults, edgeWarnings } from "./edge_checks.ts";
import { checkKeyFields } from "./lookup_checks.ts";
import { mirrorFaults } from "./mirror_paths.ts";
import { referenceWarnings, secretFaults } from "./reference_checks.ts";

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
      ...secretFaults(config),
    ],
  };
}

function hostedFaults({ stages }: PipelineConfig): readonly FieldViolation[] {
  const faults = new Faults();
  stages.forEach((stage, at) => {
    const connector = connectorOf(stage);
    const path = `stages[${at}].connector`;
    if (stage.connector?.name === "function") {
      const advice =
        'is no connector: write "function:" in place of "connector:"';
      faults.addDescription(`${path}.function`, advice);
    } else if (connector) {
      const options = readOptions(connector, path, faults);
      if (connector.role !== "lookup" || !options) return;
      const { keyFields = [] } = stage.lookup ?? {};
      checkKeyFields(keyFields, options, `stages[${at}].lookup`, faults);
    }
  });
  return faults.list();
}

/** The warnings about a valid pipeline that need no server. */
export function connectorWarnings(config: PipelineConfig): readonly string[] {
  const withPassword = config.stages.filter(({ connector }) => {
    // A reference becomes a slash, which no password of a URL has.
    const options = connector?.options.replace(/\$\{[^}]*\}/g, "/") ?? "";
    return /:\/\/([^:@"]*:[^/@"\s]+@|[^"\s]*[?&]password=[^/&"])/.test(options);
  });
  return [
    ...edgeWarnings(config),
    ...referenceWarnings(config),
    ...withPassword.map(({ id }) =>
      `Stage ${
        quote(id)
      } has a password in a URL, which "ctl get" and backups show: write \${env:NAME} or \${file:PATH} in its place`
    ),
  ];
}

/** Why a reset cannot make this source of the pipeline read again. Undefined if it can. */
export function resetRefusal(
  { id, stages }: PipelineConfig,
  sourceId: string,
): string | undefined {
  const stage = stages.find((each) => hostedName(id, each.id) === sourceId);
  const connector = stage && connectorOf(stage);
  if (!connector) return undefined;
  const faults = new Faults();
  const options = readOptions(connector, "", faults);
  return faults.none ? specOf(connector)?.cannotGoBack?.(options) : undefined;
}

/** Names what the connectors of a pipeline create on their servers: `replication slot "orders"`. */
export function createdBy(config: PipelineConfig): readonly string[] {
  const created = withBufferStages(config).stages.flatMap((stage) => {
    const connector = connectorOf(stage);
    if (!connector) return [];
    const faults = new Faults();
    const options = readOptions(connector, "", faults);
    const name = { pipelineId: config.id, stageId: stage.id };
    return faults.none && specOf(connector)?.creates?.(options, name) || [];
  });
  return [...new Set(created)];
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
