/** Tells the checkpoints of routers from those of services. A cursor or a note of a router can quote a record. */
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import {
  isHosted,
  storedConfig,
} from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import {
  type KeyMeaning,
  meaningOfKey,
  sourceKinds,
} from "../../../core/net/access/checkpoint_kinds.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { isHostedCursor } from "../../../sdk/cursors/cursor_store.ts";

export type CheckpointFacts = Pick<
  State,
  "pipelines" | "history" | "checkpoints"
>;

/**
 * What routers keep under a key, or undefined if the key is a service's. The cursor of a connector or a function has
 * `PIPELINE/STAGE`, and outlives its stage. A service can have such an id too, so the cursor has a mark. If a stored
 * cursor lacks that, a version of the pipeline tells them apart.
 */
export function routersState(
  state: CheckpointFacts,
  key: string,
): KeyMeaning | undefined {
  const meaning = meaningOfKey(key);
  const { kind, source } = meaning;
  if (source === undefined || kind !== sourceKinds.cursor) return meaning;
  const stored = state.checkpoints.get(key);
  const isOfRouters = stored && isHostedCursor(stored) ||
    isHostedName(state, source) || wasHostedName(state, source);
  return isOfRouters ? meaning : undefined;
}

/** The stored ids in the name `PIPELINE/STAGE`. Undefined for another name. */
export function stageIn(
  name: string,
): { readonly pipelineId: string; readonly stageId: string } | undefined {
  const [, pipelineId, stageId = ""] = /^(.+)\/(.*)$/s.exec(name) ?? [];
  return pipelineId === undefined ? undefined : { pipelineId, stageId };
}

/** True if routers run the stage `PIPELINE/STAGE` at present. */
export function isHostedName(
  { pipelines }: CheckpointFacts,
  name: string,
): boolean {
  const stage = stageIn(name);
  const pipeline = stage && pipelines.get(stage.pipelineId);
  return !!pipeline &&
    hosts(storedPlan(pipeline).running.config, stage.stageId);
}

function wasHostedName({ history }: CheckpointFacts, name: string): boolean {
  const stage = stageIn(name);
  return !!stage && history.of(stage.pipelineId)
    .some(({ replaced }) => hosts(storedConfig(replaced), stage.stageId));
}

function hosts(config: PipelineConfig | undefined, stageId: string): boolean {
  return !!config?.stages.some((it) => it.id === stageId && isHosted(it));
}
