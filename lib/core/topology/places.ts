// Pure: no I/O, no clock, no randomness.
/** Describes a stage in one version of a pipeline, so that stages of different versions can be compared. */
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

export function haveSameIds(a: StagePlace, b: StagePlace): boolean {
  return a.pipeline.id === b.pipeline.id && a.stage.id === b.stage.id;
}

export function isSinkPlace({ stage }: StagePlace): boolean {
  return stage.kind === "sink" || stage.kind === "relay";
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

export function nextStages({ stages }: CompiledPipeline): readonly number[][] {
  return stages.map(({ routes }) => [...targetsOf(routes)]);
}

/** The stage and all stages behind it, also behind a buffer. */
export function placesFrom({ pipeline, stage }: StagePlace): StagePlace[] {
  const { stages } = pipeline, next = nextStages(pipeline);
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

/** The conditions on the paths to a stage. `seesParts` is true if one can take only some parts of a record. */
export function conditionsBefore(
  { pipeline, stage }: StagePlace,
): { readonly all: ReadonlySet<unknown>; readonly seesParts: boolean } {
  const { config, stages } = pipeline;
  const before = reachable(reversed(nextStages(pipeline)), [stage.index]);
  const ids = new Set(Array.from(before, (index) => stages[index]!.id));
  const found = config.edges.filter(({ toStage }) => ids.has(toStage))
    .flatMap(({ fromStage, condition }) => {
      const from = stages.find(({ id }) => id === fromStage)!;
      const rules = config.stages[from.index]!.routingRules;
      const test = rules.length > 0 ? rules : condition;
      return test ? { test, seesParts: from.kind !== "source" } : [];
    });
  return {
    all: new Set(found.map(({ test }) => test)),
    seesParts: found.some(({ seesParts }) => seesParts),
  };
}

function selectionName(selector: ServiceSelection): string {
  const { serviceName, groupId, labels } = selector;
  return JSON.stringify([serviceName, groupId, [...labels].sort()]);
}
