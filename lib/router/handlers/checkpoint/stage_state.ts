/** Tells the checkpoints in which routers keep the state of their stages. A cursor or a note there can quote a record. */
import { isHosted } from "../../../core/cluster/state/pipeline_outline.ts";
import type { PipelinesView } from "../../../core/cluster/state/pipelines.ts";
import { cursorEnding } from "../../../core/net/access/reach.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { gapKeysPrefix } from "../../hosting/stages/gap_checkpoints.ts";

/** `key` is the service id of a checkpoint. The cursor of a connector or a function has `PIPELINE/STAGE`. */
export function isStageState(pipelines: PipelinesView, key: string): boolean {
  if (key.startsWith(gapKeysPrefix)) return true;
  const name = key.replace(cursorEnding, "");
  const [, pipelineId, stageId] = /^(.*)\/(.*)$/s.exec(name) ?? [];
  const pipeline = pipelineId && pipelines.get(pipelineId);
  if (!pipeline) return false;
  return storedPlan(pipeline).running.config.stages
    .some((stage) => stage.id === stageId && isHosted(stage));
}
