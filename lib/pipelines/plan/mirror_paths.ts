/**
 * The rules for the way to a mirror. A mirror skips each change that is older than its position, so it
 * needs every record of one source, in order.
 */
import { type FieldViolation, quote } from "../../base/errors.ts";
import { connectors } from "../../connectors/connectors.ts";
import type { SinksBehind } from "../../connectors/shared/contract/facts.ts";
import { isMirror } from "../../connectors/shared/mirror/options.ts";
import {
  readerSuffix,
  writerSuffix,
} from "../../core/topology/buffer_stages.ts";
import { Faults } from "../../core/topology/faults.ts";
import { reachable, reversed } from "../../core/topology/graph.ts";
import { targetsOf } from "../../core/topology/route.ts";
import type { CompiledStage, StageRoutes } from "../../core/topology/types.ts";
import { stagesBehind } from "./checks/edge_checks.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

export interface MirrorPath {
  readonly mirror: CompiledStage;
  /** The stages from the mirror back to its source. */
  readonly path: readonly CompiledStage[];
}

/** The id of the source that leads to this stage. Undefined unless the stage is a mirror. */
export function mirrorSource(plan: Plan, stageId: string): string | undefined {
  return pathsOf(plan).find(({ mirror }) => mirror.id === stageId)?.path.at(-1)
    ?.id;
}

/** The ids of the mirrors and of the stages before them, with those of the buffer. */
export function mirrorStages({ running }: Plan): ReadonlySet<string> {
  return new Set(
    pathsOf(running).flatMap(({ path }) => path.map(({ id }) => id)),
  );
}

/** The same for the mirrors that show whole transactions. Only these stages get the notice "commit". */
export function commitStages({ running }: Plan): ReadonlySet<string> {
  return new Set(
    pathsOf(running)
      .filter(({ mirror }) =>
        running.stages[mirror.index]!.facts.hasTransactions
      )
      .flatMap(({ path }) => path.map(({ id }) => id)),
  );
}

/** A buffer counts as a part of its source. */
export function sinksBehind(plan: Plan, sourceId: string): SinksBehind {
  const own = [sourceId, sourceId + writerSuffix, sourceId + readerSuffix];
  const all = stagesBehind(plan, own).filter(({ id }) => !own.includes(id));
  const sinks = all.filter(({ index }) =>
    plan.pipeline?.stages[index]?.kind === "sink"
  );
  const areMirrors = sinks.every(({ options }) => isMirror(options));
  const tables = sinks.filter(({ facts }) => facts.table && !facts.table.kind);
  return {
    areMirrors,
    areSqlMirrors: areMirrors && sinks.length > 0 &&
      sinks.every(({ facts }) => facts.hasTransactions),
    isDirect: sinks.length === all.length,
    needCommits: commitStages(plan).has(sourceId),
    ...sinks.some(({ facts }) => facts.totals?.hasId === false) &&
      { countKeys: true },
    ...sinks.length > 0 && sinks.every(({ facts }) => facts.updatesRows) &&
      { updateRows: true },
    ...tables.length > 0 &&
      { sqlTables: tables.length < sinks.length ? "some" : "all" },
  };
}

/** True if no stage on the way can change the rows. */
export function isDirect(path: MirrorPath["path"]): boolean {
  return path.filter(({ id }) =>
    !id.endsWith(writerSuffix) && !id.endsWith(readerSuffix)
  ).length <= 2;
}

/** The ids of this source's mirrors that have a stage before them which can change the rows. */
export function indirectMirrors(plan: Plan, sourceId: string): string[] {
  return pathsOf(plan)
    .filter(({ path }) => path.at(-1)!.id === sourceId && !isDirect(path))
    .map(({ mirror }) => mirror.id);
}

/** True if a stage between this source and a mirror can change the rows. */
export function needsWholeRows(plan: Plan, sourceId: string): boolean {
  return indirectMirrors(plan, sourceId).length > 0;
}

/** True if a function, a service or a condition can look at the payloads of this source. Connectors know `unchanged`. */
export function readsPayloads(plan: Plan, sourceId: string): boolean {
  const own = [sourceId, sourceId + writerSuffix, sourceId + readerSuffix];
  return stagesBehind(plan, own).some(({ id, index, config }) => {
    const stage = plan.pipeline?.stages[index];
    return !config.connector && !own.includes(id) ||
      stage?.kind === "lookup" || stage && hasPayloadCondition(stage.routes);
  });
}

function hasPayloadCondition(routes: StageRoutes): boolean {
  const branches = routes.kind === "edges"
    ? routes.edges
    : routes.kind === "rules"
    ? routes.rules
    : [];
  return branches.some(({ condition: { reads } }) =>
    reads.has("json") || reads.has("payload")
  );
}

export function mirrorFaults(plan: Plan): readonly FieldViolation[] {
  const { config, stages, reading } = plan, faults = new Faults();
  for (const { mirror, path } of pathsOf(plan)) {
    const why = `on the way to the mirror ${quote(mirror.id)}`;
    const ids = new Set(path.map(({ id }) => id));
    for (const stage of path) {
      checkStage(stage, why, faults);
      if (!isSource(stage)) continue;
      const source = stages[stage.index]!;
      checkSource(source, mirror, faults);
      const { name, options } = stages[mirror.index]!.facts.needsSource ?? {};
      if (!name || source.config.connector?.name === name) {
        continue;
      }
      faults.addDescription(
        `stages[${mirror.index}]`,
        `has {${options}}, which only a mirror of a "${name}" source takes: remove that`,
      );
    }
    let edges = 0;
    config.edges.forEach(({ toStage, condition }, at) => {
      if (!ids.has(toStage)) return;
      edges++;
      if (!condition) return;
      faults.addDescription(
        `edges[${at}].condition`,
        `must not be set ${why}, because a condition would skip changes: drop rows in a function`,
      );
    });
    if (edges >= path.length || path.filter(isSource).length > 1) {
      faults.addDescription(
        `stages[${mirror.index}]`,
        "is a mirror, which needs its changes in order: let one chain of edges lead to it from one source",
      );
    }
    const { partitions = 1 } = reading.buffer ?? {};
    if (partitions === 1) continue;
    const rule = `must be 1 ${why}, which needs all changes in order`;
    faults.add(`buffer.${config.buffer!.name}.partitions`, rule, partitions);
  }
  return faults.list();
}

function checkStage(stage: CompiledStage, why: string, faults: Faults): void {
  const at = `stages[${stage.index}]`;
  const { parallelism, onUnavailable, selector, routes } = stage;
  const inOrder = `${why}, which needs all changes in order`;
  if (routes.kind === "rules") {
    faults.addDescription(
      `${at}.routing_rules`,
      `must not be set ${why}, because a rule would keep changes from it: use edges`,
    );
  }
  if (isSource(stage)) return;
  if (selector.hosted?.kind === "dedupe") {
    faults.addDescription(
      `${at}.dedupe`,
      `must not be set ${why}, which needs every change and skips repeats by itself`,
    );
  }
  // An address has one lane here by default.
  const isAuto = stage.followsReplicas && !selector.address;
  if (parallelism > 1 || isAuto) {
    faults.add(
      `${at}.parallelism`,
      `must be 1 ${inOrder}`,
      isAuto ? "auto" : parallelism,
    );
  }
  if (stage.onError) {
    faults.add(
      `${at}.on_error`,
      `must not be set ${why}, which needs every change and so stops even at a bad record`,
      stage.onError,
    );
  }
  if (onUnavailable !== "block") {
    faults.add(
      `${at}.on_unavailable`,
      `must be block ${inOrder}`,
      onUnavailable,
    );
  }
  if (["consistent_hash", "partition"].includes(selector.loadBalance)) {
    faults.addDescription(
      `${at}.service_selector.load_balance`,
      `must not be ${selector.loadBalance} ${inOrder}`,
    );
  }
}

/** The options of a connector can have faults of their own, and then they say nothing. */
function checkSource(
  { index, spec, options, facts }: PlannedStage,
  mirror: CompiledStage,
  faults: Faults,
): void {
  if (spec && (!options || facts.feedsMirror)) return;
  const names = connectors.filter(({ source }) =>
    source?.options.type.fields.existing_rows
  ).map(({ name }) => `"${name}"`).join(" or ");
  faults.addDescription(
    `stages[${index}]`,
    `must be a ${names} source with existing_rows: true, because it leads to the mirror ${
      quote(mirror.id)
    }`,
  );
}

/** Empty if the graph has a fault. */
export function pathsOf(
  plan: Plan,
  isEnd = ({ options }: PlannedStage) => isMirror(options),
): readonly MirrorPath[] {
  const { stages = [] } = plan.pipeline ?? {};
  const mirrors = stages.filter(({ index }) => isEnd(plan.stages[index]!));
  if (mirrors.length === 0) return [];
  const earlier = reversed(stages.map(({ id, routes }) => {
    if (!id.endsWith(writerSuffix)) return targetsOf(routes);
    const reader = id.slice(0, -writerSuffix.length) + readerSuffix;
    return stages.flatMap(({ id, index }) => id === reader ? [index] : []);
  }));
  return mirrors.map((mirror) => ({
    mirror,
    path: Array.from(reachable(earlier, [mirror.index]), (at) => stages[at]!),
  }));
}

function isSource({ kind }: CompiledStage): boolean {
  return kind === "source";
}
