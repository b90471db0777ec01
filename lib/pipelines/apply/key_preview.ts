/** Predicts which files a router refuses until they state `own_keys`. As `apply` does, it takes them one after the other. */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import type { FieldViolation } from "../../base/errors.ts";
import { keyFaults, withOwnKeys } from "../plan/key_collisions.ts";
import { Plan } from "../plan/plan.ts";
import { othersAmong } from "../plan/shared_uses.ts";
import type { FilePipeline } from "../files/pipeline_file.ts";
import { predecessorsAmong } from "./predecessors.ts";
import { isUnchanged } from "./unchanged.ts";

export function keyRefusals(
  files: readonly FilePipeline[],
  stored: readonly PipelineConfig[],
  prunedIds: readonly string[],
): ReadonlyMap<FilePipeline, readonly FieldViolation[]> {
  const byId = new Map(stored.map((config) => [config.id, config]));
  const predecessors = predecessorsAmong(
    files,
    prunedIds,
    (id) => byId.get(id),
  );
  const plans = new Map(stored.map((config) => [config.id, new Plan(config)]));
  const refusals = new Map<FilePipeline, readonly FieldViolation[]>();
  for (const file of files) {
    const { id, was = id } = file.config;
    const storedId = plans.has(id) ? id : was;
    const present = plans.get(storedId);
    if (present && isUnchanged(present.config, file.config)) continue;
    const before = present && withIdsOf(file.config, present);
    const leftOutIds = new Set([storedId, ...predecessors(file)]);
    const rivals = [...plans.values()]
      .filter(({ config }) => !leftOutIds.has(config.id));
    const keyed = withOwnKeys(file.plan, before);
    const faults = keyFaults(keyed, before, rivals, othersAmong(keyed, rivals));
    if (faults.length > 0) refusals.set(file, faults);
    else {
      plans.delete(storedId);
      plans.set(id, keyed);
    }
  }
  return refusals;
}

/** A stored pipeline, in which each stage that `config` renames has its new id. */
function withIdsOf({ stages }: PipelineConfig, { config }: Plan): Plan {
  const storedIds = new Set(config.stages.map(({ id }) => id));
  const newId = (old: string): string =>
    stages.find(({ id, was }) => was === old && !storedIds.has(id))?.id ?? old;
  return new Plan({
    ...config,
    stages: config.stages.map((stage) => ({
      ...stage,
      id: newId(stage.id),
      routingRules: stage.routingRules.map((rule) => ({
        ...rule,
        targetStages: rule.targetStages.map(newId),
      })),
    })),
    edges: config.edges.map((edge) => ({
      ...edge,
      fromStage: newId(edge.fromStage),
      toStage: newId(edge.toStage),
    })),
  });
}
