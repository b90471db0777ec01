/** Finds the stored pipelines that a change of one pipeline can affect, without reading the others. */
import type { PipelineNames } from "../../core/cluster/state/pipeline_index.ts";
import type { PipelinesView } from "../../core/cluster/state/pipelines.ts";
import { sinkNames } from "./edits/effects.ts";
import { keyNames, rivalKeyNames } from "./key_collisions.ts";
import type { Plan } from "./plan.ts";
import { hostedNames, storedPlan } from "./stored_plan.ts";

const byKeys: PipelineNames = hostedNames(keyNames);
const bySinks: PipelineNames = hostedNames(sinkNames);

/** The pipelines whose idempotency keys can collide with those of any of `plans`. */
export function keyRivals(
  plans: readonly Plan[],
  pipelines: PipelinesView,
): readonly Plan[] {
  return pipelines.index(byKeys).find(plans.flatMap(rivalKeyNames))
    .map(storedPlan);
}

/** The hosted pipelines that share a sink with `plan`, and were created after `afterMs`. */
export function sharingSink(
  plan: Plan,
  pipelines: PipelinesView,
  afterMs = -Infinity,
): readonly Plan[] {
  return pipelines.index(bySinks).find(sinkNames(plan))
    .filter(({ createdAtMs }) => createdAtMs > afterMs).map(storedPlan);
}
