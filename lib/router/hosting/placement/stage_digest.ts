/** Two routers compare this digest before one runs a call of the other's stage. */
import { digest } from "../../../connectors/shared/contract/digest.ts";
import type { HostedStage } from "../../../pipelines/plan/hosted_stages.ts";
import { awaitsTypes } from "../../../pipelines/plan/needed_edits.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { readerSuffix } from "../../../core/topology/buffer_stages.ts";
import { reachable } from "../../../core/topology/graph.ts";
import { connectorOf } from "../../../core/topology/hosted_settings.ts";
import { letterStageOf } from "../../../core/topology/letter_stage.ts";
import { targetsOf } from "../../../core/topology/route.ts";

const digests = new WeakMap<HostedStage, string>();

export function digestOf(stage: HostedStage, plan: Plan): string {
  const known = digests.get(stage) ??
    digest([JSON.stringify(formOf(stage, plan))]);
  digests.set(stage, known);
  return known;
}

/** The settings in the form that routers compare. It must not change, or two versions would pass no calls to each other. */
function formOf(stage: HostedStage, plan: Plan): object {
  if (stage.kind !== "function") return withStoredOptions(stage, plan);
  const { onError, keptForConfig, pipelineId, stageId, ...settings } = stage;
  const untyped = lacksTypes(plan, stageId) && { lacksTypes: true };
  const stated = onError && { hasOnError: true, keptForConfig };
  return { ...settings, ...untyped, ...stated, pipelineId, stageId };
}

/** A stage runs with the current form of its options. */
function withStoredOptions(stage: HostedStage, { running }: Plan): object {
  const stored = [...running.config.stages, letterStageOf(running.config)]
    .find((each) => each?.id === stage.stageId);
  return stored?.connector
    ? { ...stage, options: connectorOf(stored)!.options }
    : stage;
}

/** True for the first function behind a source without `types`. A buffer counts as its source. */
function lacksTypes({ running }: Plan, stageId: string): boolean {
  const { stages } = running.pipeline!;
  const typed = running.stages.filter(({ options }) => Object(options).types)
    .filter(({ id }) => !awaitsTypes(running, id))
    .flatMap(({ id }) => [id, id + readerSuffix]);
  return reachable(
    stages.map(({ selector, routes }) =>
      selector.hosted?.kind === "function" ? [] : targetsOf(routes)
    ),
    stages.filter(({ id, kind }) => kind === "source" && !typed.includes(id))
      .map(({ index }) => index),
  ).has(stages.findIndex(({ id }) => id === stageId));
}
