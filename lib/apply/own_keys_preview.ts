/**
 * Says beforehand which stages the router gives `own_keys`. It takes the router's own steps on a copy of the
 * pipelines, file by file, because a file can collide with an earlier one of the same command.
 */
import type { PipelineConfig } from "../../proto/messages/router.ts";
import { configCodec } from "../../proto/shared_codecs.ts";
import { Pipelines } from "../metadata/state/pipelines.ts";
import {
  markedStageIds,
  withOwnKeys,
  withServiceKeys,
} from "../plan/key_collisions.ts";
import { Plan } from "../plan/plan.ts";
import { keyRivals } from "../plan/related_plans.ts";
import { othersIn } from "../plan/shared_uses.ts";
import { withStages } from "../plan/shown_ids.ts";
import type { FilePipeline } from "./pipeline_file.ts";
import { predecessorsAmong } from "./predecessors.ts";
import { isUnchanged } from "./unchanged.ts";

/** The ids of these stages, by the id of their pipeline. */
export type OwnKeysPreview = ReadonlyMap<string, readonly string[]>;

export function previewOwnKeys(
  files: readonly FilePipeline[],
  stored: readonly PipelineConfig[],
  prunedIds: readonly string[],
): OwnKeysPreview {
  const byId = new Map(stored.map((config) => [config.id, config]));
  const replacedBy = predecessorsAmong(files, prunedIds, (id) => byId.get(id));
  const pipelines = new Pipelines();
  for (const config of stored) store(pipelines, config);
  const untouched = new Map(byId);
  const preview = new Map<string, readonly string[]>();
  for (const file of files) {
    const { plan, config } = file;
    const { id, was = id } = config;
    const present = untouched.get(id) ?? untouched.get(was);
    if (present) untouched.delete(present.id);
    if (present && isUnchanged(present, config)) continue;
    if (present) remove(pipelines, present.id);
    const before = present && new Plan(withIdsOf(config, present));
    const rivals = keyRivals(before ? [plan, before] : [plan], pipelines);
    const others = othersIn(plan, pipelines, replacedBy(file));
    const marked = withOwnKeys(plan, before, rivals);
    const keyed = withServiceKeys(marked, before, others);
    store(pipelines, keyed.config);
    preview.set(id, markedStageIds(plan, before, keyed));
  }
  return preview;
}

/** `config` as the router would store it. */
export function withPreviewedKeys(
  config: PipelineConfig,
  preview: OwnKeysPreview,
): PipelineConfig {
  const ids = preview.get(config.id) ?? [];
  const stages = config.stages.map((stage) =>
    ids.includes(stage.id) ? { ...stage, ownKeys: true } : stage
  );
  return { ...config, stages };
}

/** `present` with the ids that `config` gives to it and its stages. A renamed stage is not new. */
function withIdsOf(
  config: PipelineConfig,
  present: PipelineConfig,
): PipelineConfig {
  const stages = present.stages.map((stage) => {
    const renamed = config.stages.find(({ id, was }) =>
      was === stage.id &&
      !present.stages.some((it) => it.id === id && it.was === was)
    );
    return { ...stage, id: renamed?.id ?? stage.id, was: undefined };
  });
  return withStages({ ...present, id: config.id, was: undefined }, stages);
}

function remove(pipelines: Pipelines, pipelineId: string): void {
  pipelines.delete({ pipelineId, force: true, author: "", gaps: [] });
}

function store(pipelines: Pipelines, config: PipelineConfig): void {
  const { id: pipelineId, enabled } = config;
  pipelines.load({
    pipeline: {
      pipelineId,
      config: configCodec.encode(config),
      enabled,
      version: 1,
      createdAtMs: 0,
      updatedAtMs: 0,
    },
  });
}
