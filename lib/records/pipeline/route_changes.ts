// Pure: no I/O, no clock, no randomness.
/**
 * Finds the pipelines whose routes one command changes. Such a command can move a branch from one reader to another.
 *
 *   shop loses its edge to index                      rerouted
 *   shop gets a condition, a rule or another source   rerouted
 *   shop and audit swap the URLs of their sinks       both rerouted
 *   shop and audit each get a new URL                 neither, because no target has moved between them
 */
import { isDeepStrictEqual } from "node:util";
import type {
  CompiledPipeline,
  CompiledStage,
  ServiceSelection,
} from "./types.ts";

export interface PipelineChange {
  /** Undefined for a new pipeline. */
  readonly before: CompiledPipeline | undefined;
  readonly after: CompiledPipeline;
}

/** The ids of the rerouted pipelines. A new pipeline is not among them. */
export function reroutedIds(
  changes: readonly PipelineChange[],
): ReadonlySet<string> {
  const calledBefore = targetNames(changes.flatMap((it) => it.before ?? []));
  const calledAfter = targetNames(changes.map((it) => it.after));
  const hasMoved = (old: CompiledStage, { stages }: CompiledPipeline) => {
    const present = stages.find(({ id }) => id === old.id) ?? old;
    const [from, to] = [targetName(old), targetName(present)];
    return from !== to && (calledAfter.has(from) || calledBefore.has(to));
  };
  const rerouted = changes.filter(({ before, after }) => {
    if (before === undefined) return false;
    return !isDeepStrictEqual(routesOf(before), routesOf(after)) ||
      before.stages.some((stage) => hasMoved(stage, after));
  });
  return new Set(rerouted.map(({ after }) => after.id));
}

/** Equal for two stages that call the same service, connector or function, also in different pipelines. */
export function targetName({ selector }: CompiledStage): string {
  const { hosted, address } = selector;
  if (hosted?.kind === "connector") return hosted.name + hosted.options;
  if (hosted?.kind === "function") return hosted.code;
  return address ? address.url : selectionName(selector);
}

function targetNames(pipelines: readonly CompiledPipeline[]): Set<string> {
  const stages = pipelines.flatMap(({ stages }) => stages);
  return new Set(
    stages.filter(({ kind }) => kind !== "source").map(targetName),
  );
}

function selectionName(selector: ServiceSelection): string {
  const { serviceName, groupId, labels } = selector;
  return JSON.stringify([serviceName, groupId, [...labels].sort()]);
}

/** Sets, because the order of the lines in a file does not matter. */
function routesOf({ config, sources }: CompiledPipeline): unknown {
  const ruled = config.stages.filter((it) => it.routingRules.length > 0);
  return [
    new Set(config.edges),
    new Map(ruled.map(({ id, routingRules }) => [id, routingRules])),
    new Map(sources.map(({ id, selector }) => [id, selectionName(selector)])),
  ];
}
