// Pure: no I/O, no clock, no randomness.
/** Describes a stage in one version of a pipeline, so that stages of different versions can be compared. */
import { shortDigest } from "../../base/short_digest.ts";
import { readerSuffix, writerSuffix } from "./buffer_stages.ts";
import { reachable, reversed } from "./graph.ts";
import { targetsOf } from "./route.ts";
import type {
  CompiledPipeline,
  CompiledStage,
  ServiceSelection,
} from "./types.ts";

export interface StagePlace {
  readonly pipeline: CompiledPipeline;
  readonly stage: CompiledStage;
}

/** An edge, by the ids of its stages, with all that decides which records it brings. */
export interface Inlet {
  readonly fromId: string;
  readonly toId: string;
  readonly brings: unknown;
}

export function placesIn(pipeline: CompiledPipeline): readonly StagePlace[] {
  return pipeline.stages.map((stage) => ({ pipeline, stage }));
}

/** `PIPELINE/STAGE` */
export function placeId({ pipeline, stage }: StagePlace): string {
  return `${pipeline.id}/${stage.id}`;
}

export function haveSameIds(a: StagePlace, b: StagePlace): boolean {
  return a.pipeline.id === b.pipeline.id && a.stage.id === b.stage.id;
}

export function isSinkPlace({ stage }: StagePlace): boolean {
  return stage.kind === "sink" || stage.kind === "relay";
}

/** False if the stage is no sink, or if it is known that its target only appends. */
export function mayReplace({ kind, targetKey }: CompiledStage): boolean {
  return kind === "sink" && targetKey !== undefined;
}

/** Equal for two sinks that write to the same service or connector, also in different pipelines. */
export function sinkTargetOf({ pipeline, stage }: StagePlace): string {
  const { hosted, address } = stage.selector;
  const isPulled = stage.kind !== "sink" || stage.delivery === "pull";
  if (isPulled || stage.id.endsWith(writerSuffix)) {
    return `${pipeline.id}/${stage.id}`;
  }
  if (hosted?.kind === "connector") return hosted.name + hosted.options;
  if (address) return `${address.url} ${address.name}`;
  return selectionName(stage.selector);
}

export function isSameSink(a: StagePlace, b: StagePlace): boolean {
  return haveSameIds(a, b) && sinkTargetOf(a) === sinkTargetOf(b);
}

export function nextStages({ stages }: CompiledPipeline): readonly number[][] {
  return stages.map(({ routes }) => [...targetsOf(routes)]);
}

/** The stage and all stages behind it, also behind a buffer. `isClosed` gets the ids at the ends of an edge. */
export function placesFrom(
  { pipeline, stage }: StagePlace,
  isClosed: (fromId: string, toId: string) => boolean = () => false,
): StagePlace[] {
  const { stages } = pipeline;
  const next = nextStages(pipeline).map((all, from) =>
    all.filter((to) => !isClosed(stages[from]!.id, stages[to]!.id))
  );
  for (const { id, index } of pipeline.sources) {
    if (!id.endsWith(readerSuffix)) continue;
    const writerId = id.slice(0, -readerSuffix.length) + writerSuffix;
    next[stages.findIndex(({ id }) => id === writerId)]?.push(index);
  }
  return Array.from(
    reachable(next, [stage.index]),
    (index) => ({ pipeline, stage: stages[index]! }),
  );
}

export function inletsOf({ config, stages }: CompiledPipeline): Inlet[] {
  return config.edges.map(({ fromStage, toStage, condition }) => {
    const at = stages.findIndex(({ id }) => id === fromStage);
    const from = config.stages[at]!;
    const work = stages[at]!.kind === "source"
      ? selectionName(stages[at]!.selector)
      : [
        selectionName(stages[at]!.selector),
        stages[at]!.selector.address?.url,
        from.config,
        from.lookup,
        from.connector,
        from.function,
        from.dedupe?.key,
      ];
    const brings = [work, from.routingRules, condition];
    return { fromId: fromStage, toId: toStage, brings };
  });
}

const wayDigests: WeakMap<CompiledStage, string> = new WeakMap();

/** Changes with each edit that can bring the stage other records. It is stored, and another digest only costs repeats. */
export function wayDigest({ pipeline, stage }: StagePlace): string {
  return wayDigests.getOrInsertComputed(stage, () => {
    const ids = idsBefore({ pipeline, stage });
    const inlets = inletsOf(pipeline).filter(({ toId }) => ids.has(toId));
    const texts = inlets.map((it) => JSON.stringify(it, plainValue)).sort();
    return shortDigest(texts.join());
  });
}

/** The number of paths on which one record can reach the stage. */
export function pathsTo({ pipeline, stage }: StagePlace): number {
  const next = nextStages(pipeline);
  return Math.max(...pipeline.sources.map(({ index }) => {
    const paths = next.map((_, at): number => at === index ? 1 : 0);
    for (const from of pipeline.order) {
      for (const to of next[from]!) paths[to]! += paths[from]!;
    }
    return paths[stage.index]!;
  }));
}

/** The conditions on the paths to a stage. */
export function conditionsBefore(
  { pipeline, stage }: StagePlace,
): ReadonlySet<unknown> {
  const { config, stages } = pipeline;
  const ids = idsBefore({ pipeline, stage });
  const found = config.edges.filter(({ toStage }) => ids.has(toStage))
    .flatMap(({ fromStage, condition }) => {
      const from = stages.find(({ id }) => id === fromStage)!;
      const rules = config.stages[from.index]!.routingRules;
      const test = rules.length > 0 ? rules : condition;
      return test ? [test] : [];
    });
  return new Set(found);
}

/** With the id of the stage itself. */
function idsBefore({ pipeline, stage }: StagePlace): ReadonlySet<string> {
  const before = reachable(reversed(nextStages(pipeline)), [stage.index]);
  return new Set(Array.from(before, (index) => pipeline.stages[index]!.id));
}

function plainValue(_: string, value: unknown): unknown {
  if (typeof value === "bigint") return `${value}`;
  return value instanceof Map ? [...value] : value;
}

function selectionName(selector: ServiceSelection): string {
  const { serviceName, groupId, labels } = selector;
  return JSON.stringify([serviceName, groupId, [...labels].sort()]);
}
