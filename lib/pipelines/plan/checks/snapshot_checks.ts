/** The rules for a source that describes its rows, so that a run can create the targets that get none. */
import { StageType } from "../../../../proto/messages/router.ts";
import { type FieldViolation, quote } from "../../../base/errors.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";

export function readsSnapshot({ stages }: Plan): boolean {
  return stages.some(({ facts }) => facts.describes === "tables");
}

export function snapshotFaults(plan: Plan): readonly FieldViolation[] {
  const sources = sourcesIn(plan);
  return sources.filter(({ facts }) =>
    facts.describes === "tables" && sources.length > 1
  ).map(({ id, index }) => ({
    field: `stages[${index}]`,
    description: `(${
      quote(id)
    }) has "snapshot" or a set of "tables", so it must be the only source of its pipeline`,
  }));
}

/**
 * The sinks that get an empty batch at the end of a run that has read `count` records. An empty result
 * replaces no rows, and a stage on its way could have changed its columns.
 */
export function creatingSinks(plan: Plan, count: number): readonly string[] {
  const isEmptyResult = count === 0 &&
    plan.stages.every(({ facts, config }) =>
      facts.describes || config.stageType === StageType.Sink
    );
  return plan.stages.filter(({ facts: { table } }) =>
    table && (readsSnapshot(plan) ||
      isEmptyResult && (table.isNew || !table.isReplaced))
  ).map(({ id }) => id);
}

function sourcesIn({ stages }: Plan): readonly PlannedStage[] {
  return stages.filter(({ config }) => config.stageType === StageType.Source);
}
