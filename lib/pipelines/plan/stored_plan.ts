/** The configuration and the plan of a pipeline in the replicated state. */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import type { Pipeline } from "../../../proto/messages/state.ts";
import { configCodec } from "../../../proto/shared_codecs.ts";
import type { PipelineNames } from "../../core/cluster/state/pipeline_index.ts";
import { hostedCountIn } from "../../core/cluster/state/pipeline_outline.ts";
import { Plan } from "./plan.ts";

/** The state replaces the object of a pipeline at each change. */
const plans = new WeakMap<Readonly<Pipeline>, Plan>();

export function configOf(pipeline: Readonly<Pipeline>): PipelineConfig {
  return { ...configCodec.decode(pipeline.config), enabled: pipeline.enabled };
}

/** Each version of a hosted pipeline is read once. Other plans are not kept, because there can be thousands. */
export function storedPlan(pipeline: Readonly<Pipeline>): Plan {
  const plan = plans.get(pipeline) ?? new Plan(configOf(pipeline));
  if (hostedCountIn(pipeline.config) > 0) plans.set(pipeline, plan);
  return plan;
}

/** The plans of the pipelines that have a connector, a function or a buffer. */
export function hostedPlans(
  pipelines: readonly Readonly<Pipeline>[],
): readonly Plan[] {
  return pipelines.filter(({ config }) => hostedCountIn(config) > 0)
    .map(storedPlan);
}

/** For an index of these pipelines. */
export function hostedNames(
  namesOf: (plan: Plan) => readonly string[],
): PipelineNames {
  return (pipeline) => hostedPlans([pipeline]).flatMap(namesOf);
}
