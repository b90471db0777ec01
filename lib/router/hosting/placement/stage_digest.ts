/** Two routers compare this digest before one runs a call of the other's stage. */
import { digest } from "../../../connectors/shared/contract/digest.ts";
import type { HostedStage } from "../../../pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { readerSuffix } from "../../../core/topology/buffer_stages.ts";
import { reachable } from "../../../core/topology/graph.ts";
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
  if (stage.kind !== "function") return stage;
  const { onError, keptForConfig, pipelineId, stageId, ...settings } = stage;
  const untyped = lacksTypes(plan, stageId) && { lacksTypes: true };
  const stated = onError && { hasOnError: true, keptForConfig };
  return { ...settings, ...untyped, ...stated, pipelineId, stageId };
}

/** True for the first function behind a source without `types`. A buffer counts as its source. */
function lacksTypes({ running }: Plan, stageId: string): boolean {
  const { stages } = running.pipeline!;
  const typed = running.stages.filter(({ options }) => Object(options).types)
    .flatMap(({ id }) => [id, id + readerSuffix]);
  return reachable(
    stages.map(({ selector, routes }) =>
      selector.hosted?.kind === "function" ? [] : targetsOf(routes)
    ),
    stages.filter(({ id, kind }) => kind === "source" && !typed.includes(id))
      .map(({ index }) => index),
  ).has(stages.findIndex(({ id }) => id === stageId));
}
