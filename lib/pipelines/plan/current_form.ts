// Pure: no I/O, no clock, no randomness.
/**
 * Converts the old forms of a stored pipeline to the options of today. The stored text stays.
 *
 *   stored                                 runs with
 *   on_error: test                         nothing
 *   repeated_names: last                   nothing, like each option that its connector has removed
 *   unknown_fields: warn                   unknown_fields: ignore, or nothing if the sink adds columns
 *   cells without types for a function     types: {}, so the source waits before its first cell
 *
 * Two old forms have no equal option. Totals without `id` have guards that `id: idempotency_key` waives. Whether
 * Avro's logical types stay Base64 depends on the types that the source has announced: see `base64_fields.ts`.
 */
import {
  type ConnectorConfig,
  ErrorPolicy,
  type PipelineConfig,
  type Stage,
} from "../../../proto/messages/router.ts";
import { definitionOf } from "../../connectors/connectors.ts";
import { readerSuffix } from "../../core/topology/buffer_stages.ts";
import { routesByPayload } from "./cell_paths.ts";
import { stagesBehind } from "./checks/edge_checks.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

type Options = Record<string, unknown>;

/** `planOf` reads a configuration as it is. A part without an old form keeps its object. */
export function currentForm(
  stored: PipelineConfig,
  planOf: (config: PipelineConfig) => Plan,
): PipelineConfig {
  const config = withCurrentOptions(stored);
  if (!mayComputeWithCells(config)) return config;
  const plan = planOf(config);
  const stages = plan.stages.map((stage) =>
    needsTypes(plan, stage) ? withOpenTypes(stage.config) : stage.config
  );
  return { ...config, stages };
}

/** The part of `currentForm` that a file can state. */
export function withCurrentOptions(stored: PipelineConfig): PipelineConfig {
  const { stages, buffer, deadLetter } = stored;
  return {
    ...stored,
    stages: stages.map(withoutTest).map(withCurrentConnector),
    ...buffer && { buffer: currentConnector(buffer) },
    ...deadLetter && { deadLetter: withCurrentConnector(deadLetter) },
  };
}

function withoutTest(stage: Stage): Stage {
  const { onError, ...rest } = stage;
  return onError === ErrorPolicy.Test ? rest : stage;
}

function withCurrentConnector<Part extends Pick<Stage, "connector">>(
  part: Part,
): Part {
  const connector = part.connector && currentConnector(part.connector);
  return connector === part.connector ? part : { ...part, connector };
}

function currentConnector(connector: ConnectorConfig): ConnectorConfig {
  const stored = parsed(connector.options), options = { ...stored };
  const { source, sink } = definitionOf(connector.name) ?? {};
  for (const name of Object.keys({ ...source?.removed, ...sink?.removed })) {
    delete options[name];
  }
  if (options["unknown_fields"] === "warn") {
    const addsColumns = options["create"] || options["mirror"];
    options["unknown_fields"] = addsColumns ? undefined : "ignore";
  }
  const text = JSON.stringify(options);
  return text === JSON.stringify(stored)
    ? connector
    : { ...connector, options: text };
}

/** The reader of the options names the fault of a text that is no JSON. */
function parsed(options: string): Options {
  try {
    return { ...JSON.parse(options) };
  } catch {
    return {};
  }
}

/** Spares most pipelines a second reading. */
function mayComputeWithCells({ stages, edges }: PipelineConfig): boolean {
  const computes = edges.some(({ condition }) => condition) ||
    stages.some((stage) => stage.function || stage.routingRules.length > 0);
  return computes && stages.some(({ connector }) => connector);
}

/** True for a source whose cells would reach a function or a condition as texts, although nobody has chosen that. */
function needsTypes(plan: Plan, { id, config, facts }: PlannedStage): boolean {
  const cells = facts.untypedCells;
  if (!cells || cells.haveRules) return false;
  if (config.connector?.impliedOptions !== undefined) return false;
  return stagesBehind(plan, [id, id + readerSuffix]).some((stage) => {
    const compiled = plan.pipeline?.stages[stage.index];
    return stage.config.function || compiled && routesByPayload(compiled);
  });
}

function withOpenTypes(stage: Stage): Stage {
  const impliedOptions = JSON.stringify({ types: {} });
  return { ...stage, connector: { ...stage.connector!, impliedOptions } };
}
