/** Tells the checkpoints in which routers keep the state of their stages. A cursor or a note there can quote a record. */
import {
  isHosted,
  storedConfig,
} from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { cursorEnding } from "../../../core/net/access/reach.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { isHostedCursor } from "../../../sdk/cursors/cursor_store.ts";
import { gapKeysPrefix } from "../../hosting/stages/gap_checkpoints.ts";

export type StageStates = Pick<State, "pipelines" | "history" | "checkpoints">;

/** The ids of the checkpoints in which a reset keeps cursors, and a stop the prints of records. No service reads them. */
const resetIds = /^conveyor\/(start$|passed$|rewind\/)/;

/**
 * `key` is the service id of a checkpoint. The cursor of a connector or a function has `PIPELINE/STAGE`, and outlives
 * its stage. A service can have such an id too, so the cursor has a mark. If a stored cursor lacks that, a version of
 * the pipeline tells them apart.
 */
export function isStageState(
  { pipelines, history, checkpoints }: StageStates,
  key: string,
): boolean {
  if (key.startsWith(gapKeysPrefix)) return true;
  const stored = checkpoints.get(key);
  if (stored && resetIds.test(stored.checkpointId)) return true;
  if (stored && isHostedCursor(stored)) return true;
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
