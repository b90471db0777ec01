/**
 * The rules for the way to a mirror. A mirror skips each change that is older than its position, so it
 * needs every record of one source, in order.
 */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { type FieldViolation, quote } from "../../base/errors.ts";
import { isMirror } from "../../mirror/options.ts";
import {
  readerSuffix,
  withBufferStages,
  writerSuffix,
} from "../../records/pipeline/buffer_stages.ts";
import { Faults } from "../../records/pipeline/faults.ts";
import { reachable, reversed } from "../../records/pipeline/graph.ts";
import { compilePipeline } from "../../records/pipeline/pipeline.ts";
import { targetsOf } from "../../records/pipeline/route.ts";
import type {
  CompiledPipeline,
  CompiledStage,
} from "../../records/pipeline/types.ts";
import type { BufferOptions } from "../builtin/jetstream/definition.ts";
import { readOptions, specOf } from "./connector_options.ts";

/** Marks the stages before and at each mirror, so that they stop at a record that fails. */
export function withMirrorStops(pipeline: CompiledPipeline): CompiledPipeline {
  const marked = new Set(pathsOf(pipeline).flatMap(({ path }) => path));
  if (marked.size === 0) return pipeline;
  const stages = pipeline.stages.map((stage) =>
    marked.has(stage) ? { ...stage, stopsAtFailure: true } : stage
  );
  return {
    ...pipeline,
    stages,
    sources: stages.filter((stage) => stage.kind === "source"),
    sinks: stages.filter((stage) => stage.kind === "sink"),
  };
}

/** The id of the source that leads to this stage of a valid pipeline. Undefined unless the stage is a mirror. */
export function mirrorSource(
  config: PipelineConfig,
  stageId: string,
): string | undefined {
  const compiled = compilePipeline(config, true);
  const paths = compiled.kind === "valid" ? pathsOf(compiled.pipeline) : [];
  return paths.find(({ mirror }) => mirror.id === stageId)?.path.at(-1)?.id;
}

/** The ids of the mirrors of a valid pipeline and of the stages before them, with those of its buffer. */
export function mirrorStages(config: PipelineConfig): ReadonlySet<string> {
  const compiled = compilePipeline(withBufferStages(config), true);
  const paths = compiled.kind === "valid" ? pathsOf(compiled.pipeline) : [];
  return new Set(paths.flatMap(({ path }) => path.map(({ id }) => id)));
}

/** `pipeline` is the compiled form of `config`, without the stages of a buffer. */
export function mirrorFaults(
  config: PipelineConfig,
  pipeline: CompiledPipeline,
): readonly FieldViolation[] {
  const faults = new Faults();
  for (const { mirror, path } of pathsOf(pipeline)) {
    const why = `on the way to the mirror ${quote(mirror.id)}`;
    const ids = new Set(path.map(({ id }) => id));
    for (const stage of path) checkStage(stage, mirror, why, faults);
    let edges = 0;
    config.edges.forEach(({ toStage, condition }, at) => {
      if (!ids.has(toStage)) return;
      edges++;
      if (!condition) return;
      faults.addDescription(
        `edges[${at}].condition`,
        `must not be set ${why}, because a condition that fails would skip a change: drop rows in a function`,
      );
    });
    if (edges >= path.length || path.filter(isSource).length > 1) {
      faults.addDescription(
        `stages[${mirror.index}]`,
        "is a mirror, which needs its changes in order: let one chain of edges lead to it from one source",
      );
    }
    if (!config.buffer) continue;
    const buffer = { ...config.buffer, role: "sink" } as const;
    const { partitions = 1 } =
      readOptions(buffer, "", new Faults()) as BufferOptions ?? {};
    if (partitions === 1) continue;
    const rule = `must be 1 ${why}, which needs all changes in order`;
    faults.add(`buffer.${buffer.name}.partitions`, rule, partitions);
  }
  return faults.list();
}

function checkStage(
  stage: CompiledStage,
  mirror: CompiledStage,
  why: string,
  faults: Faults,
): void {
  const at = `stages[${stage.index}]`;
  const { parallelism, onUnavailable, selector, routes } = stage;
  const inOrder = `${why}, which needs all changes in order`;
  if (routes.kind === "rules") {
    faults.addDescription(
      `${at}.routing_rules`,
      `must not be set ${why}, because a rule would keep changes from it: use edges`,
    );
  }
  if (isSource(stage)) {
    const spec = selector.hosted?.kind === "connector" &&
      specOf(selector.hosted);
    const options = optionsOf(stage);
    if (spec && (!options || spec.feedsMirror?.(options))) return;
    return faults.addDescription(
      at,
      `must be a "postgres" source with existing_rows: true, because it leads to the mirror ${
        quote(mirror.id)
      }`,
    );
  }
  if (selector.hosted?.kind === "dedupe") {
    faults.addDescription(
      `${at}.dedupe`,
      `must not be set ${why}, which needs every change and skips repeats by itself`,
    );
  }
  if (parallelism > 1) {
    faults.add(`${at}.parallelism`, `must be 1 ${inOrder}`, parallelism);
  }
  if (onUnavailable !== "block") {
    faults.add(
      `${at}.on_unavailable`,
      `must be block ${inOrder}`,
      onUnavailable,
    );
  }
  if (selector.loadBalance === "consistent_hash") {
    faults.addDescription(
      `${at}.service_selector.load_balance`,
      `must not be consistent_hash ${inOrder}`,
    );
  }
}

/** For each mirror, the stages that lead to it, from the mirror back to its source. */
export function pathsOf({ stages, sinks }: CompiledPipeline): readonly {
  readonly mirror: CompiledStage;
  readonly path: readonly CompiledStage[];
}[] {
  const mirrors = sinks.filter((sink) => isMirror(optionsOf(sink)));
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

/** Undefined unless the stage is a connector with valid options. */
function optionsOf({ selector: { hosted } }: CompiledStage): unknown {
  if (hosted?.kind !== "connector") return undefined;
  const faults = new Faults();
  const options = readOptions(hosted, "", faults);
  return faults.none ? options : undefined;
}
