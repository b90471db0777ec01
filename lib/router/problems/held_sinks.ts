/** A source waits for all its sinks, so one stuck branch stops the others. This file advises how to part them. */
import type { Finding } from "../../monitor/problems/finding.ts";
import { problemKinds } from "../../monitor/problems/kinds.ts";
import type { StageRun } from "../../records/flow/stages/stage_run.ts";
import { targetsOf } from "../../records/pipeline/route.ts";

/** Adds to the next step of a stuck stage, if it holds up a healthy sink. */
export function withWayToPart(
  stages: readonly StageRun[],
  stuck: StageRun,
  finding: Finding,
): Finding {
  const { onUnavailable, stopsAtFailure, selector } = stuck.settings;
  if (onUnavailable !== "block" || !holdsUpSink(stages, stuck)) return finding;
  const repair = finding.nextStep ?? problemKinds[finding.kind].advice;
  const way = stopsAtFailure || selector.loadBalance === "partition"
    ? 'give stage "STAGE" a pipeline and a source of its own'
    : 'set "on_unavailable: dead_letter" on stage "STAGE", and replay its dead letters after the repair';
  return {
    ...finding,
    nextStep:
      `${repair}. The stage also holds up the other sinks of its source. To part them, ${way}`,
  };
}

function holdsUpSink(stages: readonly StageRun[], stuck: StageRun): boolean {
  const own = reachedFrom(stages, stuck);
  return stages
    .filter(({ settings }) => settings.kind === "source")
    .map((source) => reachedFrom(stages, source))
    .filter((reached) => reached.has(stuck))
    .some((reached) => reached.difference(own).values().some(isHealthyEnd));
}

function isHealthyEnd({ settings, trouble }: StageRun): boolean {
  return targetsOf(settings.routes).length === 0 && trouble === undefined;
}

function reachedFrom(
  stages: readonly StageRun[],
  first: StageRun,
): ReadonlySet<StageRun> {
  const reached = new Set([first]);
  for (const { settings } of reached) {
    for (const at of targetsOf(settings.routes)) reached.add(stages[at]!);
  }
  return reached;
}
