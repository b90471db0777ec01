/**
 * The parts of a pipeline's configuration that the dashboard shows. Options of connectors, code of functions and
 * settings of stages are never among them, as they can contain secrets.
 */
import { type Stage, StageType } from "../../../proto/messages/router.ts";
import type { Pipeline } from "../../../proto/messages/state.ts";
import { edgeText } from "../../pipelines/plan/condition_text.ts";
import { configOf } from "../../pipelines/plan/stored_plan.ts";
import {
  bufferEdges,
  withBufferStages,
} from "../../core/topology/buffer_stages.ts";
import { layoutOf } from "./graph_layout.ts";
import { fileLineCharsMax } from "./limits.ts";
import type { EdgeRow, PipelineGraph, StageRow } from "./types.ts";
import { shownConfig } from "../../pipelines/plan/shown_config.ts";
import { pollsBy } from "../../core/topology/function_settings.ts";

export interface PipelineShape
  extends Pick<PipelineGraph, "description" | "buffer" | "layout"> {
  readonly stages: readonly (
    & Pick<StageRow, "id" | "type" | "worker">
    & Pick<Stage, "queueRecords">
  )[];
  readonly edges: readonly Omit<EdgeRow, "rate">[];
}

/** Shapes by configuration. A pipeline keeps the same bytes until it is updated. */
const wide = new WeakMap<Uint8Array, Promise<PipelineShape>>();
const narrow = new WeakMap<Uint8Array, Promise<PipelineShape>>();

export function shapeOf(
  pipeline: Readonly<Pipeline>,
  isNarrow: boolean,
): Promise<PipelineShape> {
  const shapes = isNarrow ? narrow : wide;
  const shape = shapes.get(pipeline.config) ?? readShape(pipeline, isNarrow);
  shapes.set(pipeline.config, shape);
  return shape;
}

async function readShape(
  pipeline: Readonly<Pipeline>,
  isNarrow: boolean,
): Promise<PipelineShape> {
  const stored = shownConfig(configOf(pipeline));
  const { stages, name, description, ...config } = withBufferStages(stored);
  const rules = new Map(stages.map((each) => [each.id, each.routingRules]));
  const edges = [...config.edges, ...bufferEdges(stored)].map((edge) => {
    const { fromStage: from, toStage: to } = edge;
    const text = edgeText(edge, rules.get(from) ?? []);
    return {
      from,
      to,
      isConditional: text !== "",
      condition: text.slice(0, fileLineCharsMax),
    };
  });
  const targets = new Set(config.edges.map(({ toStage }) => toStage));
  return {
    description: description || name,
    buffer: stored.buffer?.name ?? "",
    stages: stages.map((stage) => ({
      id: stage.id,
      type: typeOf(stage, targets.has(stage.id)),
      worker: workerOf(stage),
      queueRecords: stage.queueRecords,
    })),
    edges,
    layout: await layoutOf(stages.map(({ id }) => id), edges, isNarrow),
  };
}

function typeOf(stage: Stage, isTarget: boolean): string {
  if (stage.stageType === StageType.Lookup) return "lookup";
  if (stage.connector) return isTarget ? "sink" : "source";
  if (stage.function) return pollsBy(stage) ? "source" : "transform";
  return StageType[stage.stageType]?.toLowerCase() ?? "stage";
}

function workerOf(stage: Stage): string {
  if (stage.connector) return `${stage.connector.name} connector`;
  if (stage.function) return "function";
  if (stage.dedupe) return "dedupe";
  if (stage.address) return stage.address.url;
  const { serviceName, groupId, labels = {} } = stage.serviceSelector ?? {};
  return serviceName || groupId && `group ${groupId}` ||
    Object.entries(labels).map((label) => label.join("=")).join(", ");
}
