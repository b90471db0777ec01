/**
 * The parts of a pipeline's configuration that the state needs: its stages, the services that they
 * select, and their order. `lib/core/topology` refuses configurations with a cycle. If one is stored
 * anyway, the edges that close the cycle are left out, so that no walk over an outline is endless.
 */
import {
  type PipelineConfig,
  type Stage,
  StageType,
} from "../../../../proto/messages/router.ts";
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import { WireError } from "../../../../proto/wire.ts";

/** The parts of a stage that the state needs. */
export interface StageOutline {
  readonly id: string;
  readonly stageType: StageType;
  /** Name of the selected service. */
  readonly service: string;
  /** Id of the group whose members are selected. Empty if none. */
  readonly groupId: string;
  /** Labels that selected services must have. */
  readonly labels: { readonly [name: string]: string };
  /** Number of lanes. 0 if not configured. */
  readonly parallelism: number;
  /** Ids of the next stages. */
  readonly next: readonly string[];
}

/** The parts of a pipeline that the state needs. */
export interface PipelineOutline {
  readonly id: string;
  /** The id that operators use, if the pipeline was renamed. */
  readonly shownId?: string;
  /** True if the pipeline or one of its stages was renamed. */
  readonly hasRenames?: boolean;
  /** Each stage comes before all stages after it in the pipeline. */
  readonly stages: readonly StageOutline[];
}

/** The name of the service that a router hosts for a stage. For a source, it is also the source id. */
export function hostedName(pipelineId: string, stageId: string): string {
  return `${pipelineId}/${stageId}`;
}

/** The number of connectors and functions that routers run for a pipeline. */
export function hostedCount(
  { stages, buffer, deadLetter }: PipelineConfig,
): number {
  const sources = stages.filter(({ stageType }) =>
    stageType === StageType.Source
  );
  // A buffer has a sink and a source for each source stage.
  return stages.filter(isHosted).length + (buffer ? 2 * sources.length : 0) +
    (deadLetter?.connector ? 1 : 0);
}

/** The same for a stored configuration. 0 if it cannot be read. */
export function hostedCountIn(config: Uint8Array): number {
  let count = hostedCounts.get(config);
  if (count === undefined) {
    const decoded = storedConfig(config);
    hostedCounts.set(config, count = decoded ? hostedCount(decoded) : 0);
  }
  return count;
}

const hostedCounts = new WeakMap<Uint8Array, number>();

/** The ids of the dedupe stages of a stored configuration. */
export function dedupeStagesIn(config: Uint8Array): readonly string[] {
  let ids = dedupeStages.get(config);
  if (ids === undefined) {
    const { stages = [] } = storedConfig(config) ?? {};
    ids = stages.filter(({ dedupe }) => dedupe).map(({ id }) => id);
    dedupeStages.set(config, ids);
  }
  return ids;
}

const dedupeStages = new WeakMap<Uint8Array, readonly string[]>();

export function isHosted(stage: Stage): boolean {
  return stage.connector !== undefined || stage.function !== undefined ||
    stage.dedupe !== undefined;
}

/**
 * Outlines by configuration. A pipeline keeps the same bytes until its configuration is updated.
 */
const outlines = new WeakMap<Uint8Array, PipelineOutline>();

/** The outline of a pipeline. It has no stages if the configuration cannot be read. */
export function outlineOf(
  { pipelineId, config }: Pick<Pipeline, "pipelineId" | "config">,
): PipelineOutline {
  let outline = outlines.get(config);
  if (!outline) {
    outlines.set(config, outline = { id: pipelineId, ...read(config) });
  }
  return outline;
}

function read(config: Uint8Array): Omit<PipelineOutline, "id"> {
  const { id: pipelineId = "", shownId, stages = [], edges = [] } =
    storedConfig(config) ?? {};
  const next = new Map<string, Set<string>>();
  for (const { id } of stages) next.set(id, new Set());
  for (const { fromStage, toStage } of edges) {
    if (next.has(toStage)) next.get(fromStage)?.add(toStage);
  }
  const hasRenames = !!shownId || stages.some((stage) => stage.shownId);
  return {
    stages: inOrder(pipelineId, stages, next),
    ...shownId && { shownId },
    ...hasRenames && { hasRenames },
  };
}

/** A stored configuration. Undefined if it cannot be read. */
export function storedConfig(config: Uint8Array): PipelineConfig | undefined {
  try {
    return configCodec.decode(config);
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

/** Sorts the stages topologically, and leaves out edges that lead back. */
function inOrder(
  pipelineId: string,
  stages: readonly Stage[],
  next: ReadonlyMap<string, ReadonlySet<string>>,
): StageOutline[] {
  const before = new Map(stages.map(({ id }) => [id, 0]));
  for (const ids of next.values()) {
    for (const id of ids) before.set(id, before.get(id)! + 1);
  }
  const byId = new Map(stages.map((stage) => [stage.id, stage]));
  const order = [...byId.keys()].filter((id) => before.get(id) === 0);
  // The array grows during the loop.
  for (const id of order) {
    for (const after of next.get(id)!) {
      before.set(after, before.get(after)! - 1);
      if (before.get(after) === 0) order.push(after);
    }
  }
  // The remaining stages are on a cycle or after one.
  const place = new Map(order.map((id, i) => [id, i]));
  for (const id of byId.keys()) if (!place.has(id)) place.set(id, place.size);
  return [...place.keys()].map((id) => ({
    ...partsOf(pipelineId, byId.get(id)!),
    next: [...next.get(id)!].filter((to) => place.get(to)! > place.get(id)!),
  }));
}

function partsOf(pipelineId: string, stage: Stage): Omit<StageOutline, "next"> {
  const { id, stageType, serviceSelector, parallelism } = stage;
  return {
    id,
    stageType,
    service: serviceSelector?.serviceName ??
      (isHosted(stage) || stage.address ? hostedName(pipelineId, id) : ""),
    groupId: serviceSelector?.groupId ?? "",
    labels: serviceSelector?.labels ?? {},
    parallelism,
  };
}
