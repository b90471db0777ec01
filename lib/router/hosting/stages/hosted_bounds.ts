/** Bounds the connectors and functions of all pipelines, because every router may have to run all of them. */
import { invalidArgument } from "../../../base/errors.ts";
import { specOf } from "../../../connectors/connectors.ts";
import { hostedCount } from "../../../core/cluster/state/pipeline_outline.ts";
import type { PipelinesView } from "../../../core/cluster/state/pipelines.ts";
import { hostedStages } from "../../../pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import {
  hostedNames,
  storedPlan,
} from "../../../pipelines/plan/stored_plan.ts";
import { functionsMax, hostedStagesMax } from "../limits.ts";

export interface HostedBounds {
  readonly hostedStagesMax: number;
  readonly functionsMax: number;
}

export const defaultBounds: HostedBounds = { hostedStagesMax, functionsMax };

const kinds = [{
  bound: "hostedStagesMax",
  what: "connectors and functions",
  flag: "--max-hosted-stages",
  countOf: (plan: Plan) => hostedCount(plan.config),
}, {
  bound: "functionsMax",
  what: "functions",
  flag: "--max-functions",
  countOf: functionCount,
}] as const;

/** A pipeline has the name of a bound once for each stage that counts against it. */
const byBounds = hostedNames((plan) =>
  kinds.flatMap(({ bound, countOf }) => Array(countOf(plan)).fill(bound))
);

/**
 * Throws InvalidArgument if `plan` adds stages beyond a bound. A cluster
 * that is above a lowered bound still accepts a change that adds no stage.
 */
export function requireRoom(
  plan: Plan,
  pipelines: PipelinesView,
  bounds: HostedBounds,
): void {
  const present = pipelines.get(plan.config.id);
  const before = present && storedPlan(present);
  for (const { bound, what, flag, countOf } of kinds) {
    const added = countOf(plan) - (before ? countOf(before) : 0);
    if (added <= 0) continue;
    const total = pipelines.index(byBounds).count(bound) + added;
    if (total <= bounds[bound]) continue;
    const rule = `must have at most ${bounds[bound]} ${what} ` +
      `with all other pipelines (the router's ${flag} raises this bound)`;
    throw invalidArgument("stages", rule, total);
  }
}

/** How many of `plans`, from the first on, have room in any order and after any refusal. `stored` is by id. */
export function surelyFitting(
  plans: readonly Plan[],
  stored: ReadonlyMap<string, Plan>,
  bounds: HostedBounds,
): number {
  return Math.min(...kinds.map(({ bound, countOf }) => {
    let total = [...stored.values()].reduce((sum, it) => sum + countOf(it), 0);
    for (const [at, plan] of plans.entries()) {
      const before = stored.get(plan.config.id);
      // An earlier file can rename the stored pipeline away. That file has then counted its stages again.
      total += Math.max(0, countOf(plan) - (before ? countOf(before) : 0));
      if (total > bounds[bound]) return at;
    }
    return plans.length;
  }));
}

/** A source with a function has a process too. */
export function functionCount(plan: Plan): number {
  return hostedStages(plan).filter((stage) =>
    stage.kind === "function" || specOf(stage)?.startsProcesses
  ).length;
}
