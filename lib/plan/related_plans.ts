/** Finds the stored pipelines that a change of one pipeline can affect, without reading the others. */
import type { PipelineChange } from "../../proto/messages/state.ts";
import type { PipelineNames } from "../metadata/state/pipeline_index.ts";
import {
  hostedCountIn,
  storedConfig,
} from "../metadata/state/pipeline_outline.ts";
import type { PipelinesView } from "../metadata/state/pipelines.ts";
import type { State } from "../metadata/state/state.ts";
import { sinkNames } from "./edits/effects.ts";
import { keyNames, rivalKeyNames } from "./key_collisions.ts";
import { Plan } from "./plan.ts";
import { hostedNames, storedPlan } from "./stored_plan.ts";

const byKeys: PipelineNames = hostedNames(keyNames);
const bySinks: PipelineNames = hostedNames(sinkNames);
const deletedSinks: WeakMap<PipelineChange, readonly string[]> = new WeakMap();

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

/** The same among the deleted pipelines, newest first. */
export function deletedSharingSink(
  plan: Plan,
  { pipelines, history }: Pick<State, "pipelines" | "history">,
): readonly Plan[] {
  const own = new Set(sinkNames(plan));
  return history.deletions()
    .filter((deletion) => sinksOf(deletion).some((name) => own.has(name)))
    .filter(({ pipelineId }) => !pipelines.get(pipelineId))
    .map(deletedPlan);
}

function sinksOf(deletion: PipelineChange): readonly string[] {
  let names = deletedSinks.get(deletion);
  if (names === undefined) {
    const isHosted = hostedCountIn(deletion.replaced) > 0;
    names = isHosted ? sinkNames(deletedPlan(deletion)) : [];
    deletedSinks.set(deletion, names);
  }
  return names;
}

function deletedPlan({ replaced }: PipelineChange): Plan {
  return new Plan(storedConfig(replaced)!);
}
