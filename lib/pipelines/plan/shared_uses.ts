/** Indexes the producers, targets and files of pipelines, in a router's state or in a client's list. */
import type { PipelineNames } from "../../core/cluster/state/pipeline_index.ts";
import type { PipelinesView } from "../../core/cluster/state/pipelines.ts";
import { OtherPipelines, type PlanIndex } from "./other_pipelines.ts";
import type { Plan } from "./plan.ts";
import { producerKeyNames } from "./producer_keys.ts";
import { fileNames } from "./checks/removal_checks.ts";
import { storedPlan } from "./stored_plan.ts";

const byUses: PipelineNames = (pipeline) => usesOf(storedPlan(pipeline));

/** The pipelines of the state, without the stored version of `plan` and the pipelines that it replaces. */
export function othersIn(
  { config: { id } }: Plan,
  pipelines: PipelinesView,
  replaces: readonly string[] = [],
): OtherPipelines {
  const stored = pipelines.index(byUses);
  const replaced = replaces.map((it) => pipelines.shownAs(it));
  const leftOut = [pipelines.get(id), ...replaced]
    .flatMap((it) => it ? [[it.pipelineId, byUses(it)] as const] : []);
  const index: PlanIndex = {
    count: (name) => stored.count(name),
    find: (name) => stored.find([name]).map(storedPlan),
  };
  return new OtherPipelines(index, new Map(leftOut));
}

interface ListIndex extends PlanIndex {
  readonly usesById: ReadonlyMap<string, readonly string[]>;
}

const knownLists: WeakMap<readonly Plan[], ListIndex> = new WeakMap();

/** The same for a list. Each list is read once, so it must not change. */
export function othersAmong(
  { config: { id } }: Plan,
  plans: readonly Plan[],
): OtherPipelines {
  const index = knownLists.get(plans) ?? indexOf(plans);
  knownLists.set(plans, index);
  return new OtherPipelines(
    index,
    new Map([[id, index.usesById.get(id) ?? []]]),
  );
}

function indexOf(plans: readonly Plan[]): ListIndex {
  const usesById = new Map(plans.map((it) => [it.config.id, usesOf(it)]));
  const uses = plans.flatMap((plan) =>
    usesById.get(plan.config.id)!.map((name) => ({ name, plan }))
  );
  const byName = Map.groupBy(uses, ({ name }) => name);
  return {
    usesById,
    count: (name) => byName.get(name)?.length ?? 0,
    find: (name) => byName.get(name)?.map(({ plan }) => plan) ?? [],
  };
}

function usesOf(plan: Plan): readonly string[] {
  return [...new Set([...producerKeyNames(plan), ...fileNames(plan)])];
}
