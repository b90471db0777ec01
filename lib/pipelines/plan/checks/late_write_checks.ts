/** Finds the stages that replace by PUT or PATCH, but get records without a key. No late write can be repaired there. */
import { StageType } from "../../../../proto/messages/router.ts";
import { quote } from "../../../base/errors.ts";
import { stagesBehind } from "./edge_checks.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";
import { pollsBy } from "../../../core/topology/function_settings.ts";

export function lateWriteWarnings(plan: Plan): string[] {
  const sources = plan.stages.filter((stage) =>
    stage.facts.lacksKeys || pollsBy(stage.config) && !maySetKeys(stage)
  );
  const keyed = plan.stages.filter(maySetKeys).flatMap(({ id }) =>
    stagesBehind(plan, [id]).filter((stage) => stage.id !== id)
  );
  return stagesBehind(plan, sources.map(({ id }) => id))
    .filter((stage) => needsKey(stage) && !keyed.includes(stage))
    .map(({ id }) =>
      `Stage ${
        quote(id)
      } sends PUT or PATCH, but its records have no key. After a timeout or a crash, an old request can replace a newer one. Set "replaces_by" to the parts that identify a record, such as json.id, or to nothing`
    );
}

function needsKey({ config, facts }: PlannedStage): boolean {
  if (config.replacesBy?.length) return false;
  return facts.needsKey ??
    (Boolean(config.function?.hosts?.length) &&
      /\bmethod: *["'`](PUT|PATCH)/i.test(config.function!.code));
}

/** A service can set keys, and so can a function that has the word. */
function maySetKeys({ config }: PlannedStage): boolean {
  return config.function
    ? /\bkey\b/.test(config.function.code)
    : config.stageType === StageType.Transform && !config.dedupe;
}
