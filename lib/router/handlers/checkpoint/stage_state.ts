/** Tells the checkpoints in which routers keep the state of their stages. A cursor or a note there can quote a record. */
import {
  isHosted,
  storedConfig,
} from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { cursorEnding } from "../../../core/net/access/reach.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { gapKeysPrefix } from "../../hosting/stages/gap_checkpoints.ts";

export type PipelineVersions = Pick<State, "pipelines" | "history">;

/**
 * `key` is the service id of a checkpoint. The cursor of a connector or a function has `PIPELINE/STAGE`, and outlives
 * its stage. A service can have such an id too, so only a version of the pipeline tells them apart.
 */
export function isStageState(
  { pipelines, history }: PipelineVersions,
  key: string,
): boolean {
  if (key.startsWith(gapKeysPrefix)) return true;
  const name = key.replace(cursorEnding, "");
  const [, pipelineId, stageId] = /^(.*)\/(.*)$/s.exec(name) ?? [];
  if (!pipelineId) return false;
  const pipeline = pipelines.get(pipelineId);
  const present = pipeline && storedPlan(pipeline).running.config;
  const earlier = history.of(pipelineId)
    .map(({ replaced }) => storedConfig(replaced));
  return [present, ...earlier].flatMap((config) => config?.stages ?? [])
    .some((stage) => stage.id === stageId && isHosted(stage));
}
