/** Bounds the connectors and functions of all pipelines, because every router may have to run all of them. */
import { invalidArgument } from "../../base/errors.ts";
import { specOf } from "../../builtin/connectors.ts";
import { hostedCount } from "../../metadata/state/pipeline_outline.ts";
import { hostedStages } from "../../plan/hosted_stages.ts";
import type { Plan } from "../../plan/plan.ts";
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

/**
 * Throws InvalidArgument if `plan` adds stages beyond a bound. `stored` has the cluster's pipelines. A
 * cluster that is above a lowered bound still accepts a change that adds no stage.
 */
export function requireRoom(
  plan: Plan,
  stored: readonly Plan[],
  bounds: HostedBounds,
): void {
  const before = stored.find(({ config }) => config.id === plan.config.id);
  for (const { bound, what, flag, countOf } of kinds) {
    const added = countOf(plan) - (before ? countOf(before) : 0);
    if (added <= 0) continue;
    const total = stored.reduce((sum, each) => sum + countOf(each), added);
    if (total <= bounds[bound]) continue;
    const rule = `must have at most ${bounds[bound]} ${what} ` +
      `with all other pipelines (the router's ${flag} raises this bound)`;
    throw invalidArgument("stages", rule, total);
  }
}

/** A source with a function has a process too. */
function functionCount(plan: Plan): number {
  return hostedStages(plan).filter((stage) =>
    stage.kind === "function" || specOf(stage)?.startsProcesses
  ).length;
}
