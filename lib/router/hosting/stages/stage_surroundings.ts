/** Answers a driver's questions about the other stages, from the present version of its pipeline. */
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import type {
  Feeders,
  KeyOrigins,
  SinksBehind,
} from "../../../connectors/shared/contract/facts.ts";
import { keyOrigins } from "../../../pipelines/plan/checks/aggregate_checks.ts";
import { feedersOf } from "../../../pipelines/plan/feeders.ts";
import { awaitsTypes } from "../../../pipelines/plan/needed_edits.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import type { GapState } from "./gap_checkpoints.ts";
import { storedSinksBehind } from "./mirror_copies.ts";

export interface Surroundings {
  readonly sinksBehind: (stage: StageName) => SinksBehind;
  readonly keyOrigins: (stage: StageName) => KeyOrigins | undefined;
  readonly feeders: (stage: StageName) => Feeders;
  readonly awaitsTypes: (stage: StageName) => boolean;
}

export function stageSurroundings(
  replicated: { readonly state: GapState },
): Surroundings {
  return {
    sinksBehind: (stage) => storedSinksBehind(replicated.state, stage),
    keyOrigins({ pipelineId, stageId }) {
      const pipeline = replicated.state.pipelines.get(pipelineId);
      return pipeline && keyOrigins(storedPlan(pipeline), stageId);
    },
    feeders({ pipelineId, stageId }) {
      const pipeline = replicated.state.pipelines.get(pipelineId);
      return pipeline ? feedersOf(storedPlan(pipeline), stageId) : "senders";
    },
    awaitsTypes({ pipelineId, stageId }) {
      const pipeline = replicated.state.pipelines.get(pipelineId);
      return !!pipeline && awaitsTypes(storedPlan(pipeline), stageId);
    },
  };
}
