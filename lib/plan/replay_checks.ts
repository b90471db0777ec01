/** The warnings for a replay of dead letters, and the reasons to refuse a reset of offsets. */
import { quote } from "../base/errors.ts";
import { hostedName } from "../metadata/state/pipeline_outline.ts";
import { stagesBehind } from "./edge_checks.ts";
import type { Plan } from "./plan.ts";

/** The warnings for the sinks behind the stages `starts`, in which an old record can overwrite newer data. */
export function warningsBehind(
  plan: Plan,
  starts: readonly string[],
): string[] {
  return stagesBehind(plan, starts).filter(({ facts }) => facts.overwrites)
    .map(({ id, facts }) =>
      `Warning: stage ${quote(id)} of pipeline ${
        quote(plan.config.id)
      } ${facts.overwrites}`
    );
}

/** Why a reset cannot make this source of the pipeline read again. Undefined if it can. */
export function resetRefusal(
  { config, stages }: Plan,
  sourceId: string,
): string | undefined {
  return stages.find(({ id }) => hostedName(config.id, id) === sourceId)
    ?.facts.cannotGoBack;
}
