/** Answers a driver's questions about the other stages, from the present version of its pipeline. */
import { keyOrigins } from "../../../pipelines/plan/checks/aggregate_checks.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import type { GapState } from "./gap_checkpoints.ts";
import { storedSinksBehind } from "./mirror_copies.ts";
import type { ConnectorHost } from "./remote_driver.ts";

export function stageSurroundings(
  replicated: { readonly state: GapState },
): Pick<ConnectorHost, "sinksBehind" | "keyOrigins"> {
  return {
    sinksBehind: (stage) => storedSinksBehind(replicated.state, stage),
    keyOrigins({ pipelineId, stageId }) {
      const pipeline = replicated.state.pipelines.get(pipelineId);
      return pipeline && keyOrigins(storedPlan(pipeline), stageId);
    },
  };
}
