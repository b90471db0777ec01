/** A source waits for all its sinks, so one stuck branch stops the others. This file advises how to part them. */
import { advice } from "../../base/advice.ts";
import type { Finding } from "../../core/monitoring/problems/finding.ts";
import { problemKinds } from "../../core/monitoring/problems/kinds.ts";
import type { PipelineRun } from "../../core/flow/pipelines/pipeline_run.ts";
import type { StageRun } from "../../core/flow/stages/stage_run.ts";
import { targetsOf } from "../../core/topology/route.ts";

/** It serves one look for problems, because it remembers which pipelines are healthy. */
export class HeldSinks {
  readonly #runs: readonly PipelineRun[];
  /** The pipelines without trouble, by the service name of a source. */
  #readers: Map<string, readonly { run: PipelineRun }[]> | undefined;

  constructor(runs: readonly PipelineRun[]) {
    this.#runs = runs;
  }

  /** Adds to the next step of a stuck stage, if it holds up a healthy sink. */
  withWayToPart(run: PipelineRun, stuck: StageRun, finding: Finding): Finding {
    const way = wayToPart(stuck, finding);
    if (!way || !this.#holdsUpSink(run, stuck)) return finding;
    const repair = finding.nextStep ?? problemKinds[finding.kind].advice;
    return {
      ...finding,
      nextStep:
        `${repair}. The stage also holds up the other sinks of its source. To part them, ${way}`,
    };
  }

  #holdsUpSink(run: PipelineRun, stuck: StageRun): boolean {
    const own = reachedFrom(run.stages, stuck);
    return run.pipeline.sources.some(({ index, selector }) => {
      const reached = reachedFrom(run.stages, run.stages[index]!);
      if (!reached.has(stuck)) return false;
      return reached.difference(own).values().some(isHealthyEnd) ||
        this.#hasOtherReader(selector.serviceName, run);
    });
  }

  #hasOtherReader(name: string, own: PipelineRun): boolean {
    if (name === "") return false;
    this.#readers ??= Map.groupBy(
      this.#runs.filter((run) => !run.isTroubled).flatMap((run) =>
        run.pipeline.sources.map(({ selector }) => ({ run, selector }))
      ),
      ({ selector }) => selector.serviceName,
    );
    return this.#readers.get(name)?.some(({ run }) => run !== own) ?? false;
  }
}

/** Undefined if the stage does not wait for its service, but for a blocked record, another router, or the store of dead letters. */
function wayToPart(
  { settings, deadLetters, dedupe }: StageRun,
  { nextStep }: Finding,
): string | undefined {
  if (settings.onUnavailable !== "block" || deadLetters.trouble || dedupe) {
    return undefined;
  }
  if (nextStep?.startsWith(advice.blocked.text)) return undefined;
  const needsEachRecord = settings.stopsAtFailure ||
    settings.selector.loadBalance === "partition" ||
    settings.kind === "sink" && settings.delivery === "pull";
  return needsEachRecord
    ? 'give stage "STAGE" a pipeline and a source of its own. Do that after the repair, or it can miss the waiting records'
    : 'set "on_unavailable: dead_letter" on stage "STAGE", and replay its dead letters after the repair';
}

function isHealthyEnd({ settings, trouble }: StageRun): boolean {
  return targetsOf(settings.routes).length === 0 && trouble === undefined;
}

export function reachedFrom(
  stages: readonly StageRun[],
  first: StageRun,
): ReadonlySet<StageRun> {
  const reached = new Set([first]);
  for (const { settings } of reached) {
    for (const at of targetsOf(settings.routes)) reached.add(stages[at]!);
  }
  return reached;
}
