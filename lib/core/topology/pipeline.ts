/**
 * Validates and compiles a pipeline. All errors are reported at once, each with the path of the
 * field, the rule, and the bad value. So a user can fix them in one round.
 */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import type { FieldViolation } from "../../base/errors.ts";
import {
  deadLetterAgeMsMax,
  pipelineEdgesMax,
  pipelineStagesMax,
} from "../limits.ts";
import { ConditionCompiler } from "./expressions/condition.ts";
import { Faults } from "./faults.ts";
import {
  cycles,
  reachable,
  reachableTwice,
  reversed,
  topologicalOrder,
} from "./graph.ts";
import { letterSelection } from "./letter_stage.ts";
import { refusalsOf } from "./route.ts";
import { SettingReader } from "./setting_reader.ts";
import { RouteCompiler } from "./stage_routes.ts";
import { stageSettings, type UnroutedStage } from "./stage_settings.ts";
import type {
  CompiledPipeline,
  CompiledStage,
  DeadLetterSettings,
} from "./types.ts";
import { askingStages } from "./unreadable_routes.ts";

/** A compiled pipeline, or the errors in it. */
export type PipelineResult =
  | { readonly kind: "valid"; readonly pipeline: CompiledPipeline }
  | { readonly kind: "invalid"; readonly faults: readonly FieldViolation[] };

const unroutedPolicies = ["filter", "dead_letter"] as const;

/**
 * Compiles `config`. An empty id is valid, because the router generates one when the pipeline is
 * created. `isStored` is true for a pipeline that is already in the state. The rules of
 * `Faults.addIfNew` do not apply to it.
 */
export function compilePipeline(
  config: PipelineConfig,
  isStored = false,
): PipelineResult {
  const faults = new Faults(isStored);
  if (tooLarge(config, faults)) return invalid(faults);
  const read = new SettingReader(faults);
  read.name("id", config.id, false);
  const deadLetter = deadLetterSettings(config, read, faults);
  const unrouted = read.choice("unrouted", config.unrouted, unroutedPolicies);

  const indexes = stageIndexes(config, faults);
  const settings = config.stages.map((stage, i) =>
    stageSettings(stage, i, `stages[${i}]`, faults, config.id)
  );
  const conditions = new ConditionCompiler(faults);
  const compiler = new RouteCompiler(
    config.stages,
    indexes,
    conditions,
    faults,
  );
  config.edges.forEach((edge, i) => compiler.addEdge(edge, `edges[${i}]`));
  const routes = settings.map((_, i) => compiler.routes(i, `stages[${i}]`));

  checkEnds(config, settings, faults);
  checkCycles(config, indexes, compiler.edgeTargets, faults);
  // A misspelt id can make a stage unreachable. That is one error, not two.
  if (!compiler.unresolved && indexes.size === config.stages.length) {
    checkPaths(config, settings, compiler.targets, faults);
  }
  if (!faults.none) return invalid(faults);

  const joins = new Set(
    settings.flatMap((stage, i) =>
      stage!.kind === "source" && stage!.selector.hosted
        ? [...reachableTwice(compiler.targets, i)]
        : []
    ),
  );
  const refusing = new Set(
    routes.flatMap((each, i) => refusalsOf(each).length > 0 ? [i] : []),
  );
  const awaitsEdit = (source: number): boolean =>
    refusing.size > 0 &&
    !reachable(compiler.targets, [source]).isDisjointFrom(refusing);
  const stages = settings.map((stage, i) => ({
    ...stage!,
    ...stage!.kind === "source" && awaitsEdit(i) && { awaitsEdit: true },
    ...stage!.kind === "sink" && (joins.has(i) || config.stages[i]!.ownKeys) &&
      { extendsKeys: true },
    ...stage!.kind === "source" && stage!.selector.hosted &&
      { unreadableTo: askingStages(config, stage!.id) },
    routes: routes[i]!,
  })) as readonly CompiledStage[];
  return {
    kind: "valid",
    pipeline: {
      id: config.id,
      config,
      ...byKind(stages),
      order: topologicalOrder(compiler.edgeTargets)!,
      unrouted,
      deadLetter,
      metadataKeys: conditions.metadataKeys,
    },
  };
}

/** The pipeline with each of its stages changed. */
export function withStages(
  pipeline: CompiledPipeline,
  change: (stage: CompiledStage) => CompiledStage,
): CompiledPipeline {
  return { ...pipeline, ...byKind(pipeline.stages.map(change)) };
}

function byKind(stages: readonly CompiledStage[]) {
  return {
    stages,
    sources: stages.filter((stage) => stage.kind === "source"),
    sinks: stages.filter((stage) => stage.kind === "sink"),
  };
}

function invalid(faults: Faults): PipelineResult {
  return { kind: "invalid", faults: faults.list() };
}

/**
 * True if the pipeline exceeds these limits. It is then not checked further, because that could
 * take very long.
 */
function tooLarge(config: PipelineConfig, faults: Faults): boolean {
  const { stages, edges } = config;
  if (stages.length > pipelineStagesMax) {
    faults.add("stages", `must be at most ${pipelineStagesMax}`, stages.length);
  }
  if (edges.length > pipelineEdgesMax) {
    faults.add("edges", `must be at most ${pipelineEdgesMax}`, edges.length);
  }
  return !faults.none;
}

function deadLetterSettings(
  config: PipelineConfig,
  read: SettingReader,
  faults: Faults,
): DeadLetterSettings {
  const { deadLetter: policy } = config;
  const connector = letterSelection(config, faults);
  return {
    ...connector && { connector },
    sinkService: read.name(
      "dead_letter.sink_service",
      policy?.sinkService ?? "",
      false,
    ),
    recordsMax: policy?.maxRecords || undefined,
    ageMsMax: read.timeMs(
      "dead_letter.max_age",
      policy?.maxAge,
      undefined,
      1,
      deadLetterAgeMsMax,
    ),
  };
}

/** The indexes of the stages by id. */
function stageIndexes(
  { stages }: PipelineConfig,
  faults: Faults,
): Map<string, number> {
  const read = new SettingReader(faults);
  const indexes = new Map<string, number>();
  stages.forEach(({ id }, i) => {
    read.name(`stages[${i}].id`, id, true);
    // A sink that is pulled from has the source id "<pipeline id>/<stage id>", which is split at
    // the last slash.
    if (id.includes("/")) {
      faults.add(`stages[${i}].id`, 'must not contain "/"', id);
    }
    const first = indexes.get(id);
    if (first !== undefined) {
      faults.add(
        `stages[${i}].id`,
        `must be unique, but stages[${first}] has it too`,
        id,
      );
    } else if (id !== "") indexes.set(id, i);
  });
  return indexes;
}

/**
 * Checks that there are sources and sinks, that sources have no input, and that sinks have no
 * output.
 */
function checkEnds(
  config: PipelineConfig,
  settings: readonly (UnroutedStage | undefined)[],
  faults: Faults,
): void {
  for (const kind of ["source", "sink"] as const) {
    if (!settings.some((stage) => stage?.kind === kind)) {
      faults.addDescription(
        "stages",
        `must have at least one ${kind} stage, found none`,
      );
    }
  }
  const idsOf = (kind: "source" | "sink"): Set<string> =>
    new Set(
      settings.flatMap((stage) => stage?.kind === kind ? [stage.id] : []),
    );
  const sources = idsOf("source");
  const sinks = idsOf("sink");
  config.edges.forEach(({ fromStage, toStage }, i) => {
    if (sources.has(toStage)) {
      faults.add(
        `edges[${i}].to_stage`,
        "must not be a source, because sources have no input",
        toStage,
      );
    }
    if (sinks.has(fromStage)) {
      faults.add(
        `edges[${i}].from_stage`,
        "must not be a sink, because sinks have no output",
        fromStage,
      );
    }
  });
}

function checkCycles(
  config: PipelineConfig,
  indexes: ReadonlyMap<string, number>,
  edgeTargets: readonly (readonly number[])[],
  faults: Faults,
): void {
  for (const cycle of cycles(edgeTargets)) {
    const ids = [...cycle, cycle[0]!].map((i) => config.stages[i]!.id);
    const edge = config.edges.findIndex(({ fromStage, toStage }) =>
      indexes.get(fromStage) === cycle.at(-1) &&
      indexes.get(toStage) === cycle[0]
    );
    faults.addDescription(
      `edges[${edge}]`,
      `must not close a cycle, found ${
        ids.join(" -> ")
      }: records would circulate forever`,
    );
  }
}

/**
 * Checks that every stage is on a path from a source to a sink. Missing sources and sinks are
 * reported elsewhere.
 */
function checkPaths(
  config: PipelineConfig,
  settings: readonly (UnroutedStage | undefined)[],
  targets: readonly (readonly number[])[],
  faults: Faults,
): void {
  const indexesOf = (kind: "source" | "sink"): number[] =>
    settings.flatMap((stage, i) => stage?.kind === kind ? [i] : []);
  const sources = indexesOf("source");
  const sinks = indexesOf("sink");
  const fromSource = reachable(targets, sources);
  const toSink = reachable(reversed(targets), sinks);
  config.stages.forEach(({ id, routingRules }, i) => {
    const how = routingRules.length > 0 ? "its routing rules" : "its edges";
    if (sources.length > 0 && !fromSource.has(i)) {
      faults.add(
        `stages[${i}]`,
        "must be reachable from a source: add an edge or rule that leads to it",
        id,
      );
    }
    if (sinks.length > 0 && !toSink.has(i)) {
      faults.add(
        `stages[${i}]`,
        `must lead to a sink: ${how} lead to none`,
        id,
      );
    }
  });
}
