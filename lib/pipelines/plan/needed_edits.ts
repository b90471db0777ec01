/** Finds the stages of a stored pipeline at which the records wait for an edit, because they would get wrong results. */
import { optionText } from "../../base/option_words.ts";
import { typesAdvice } from "../../connectors/shared/formats/cells/given_types.ts";
import { refusalsOf } from "../../core/topology/route.ts";
import { keyKeepingAdvice } from "./cell_paths.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

export interface NeededEdit {
  readonly stage: PlannedStage;
  /** The option or field to edit. */
  readonly field: string;
  readonly reason: string;
  readonly edit: string;
  /** False if the source waits only when it finds CSV or a sheet. */
  readonly isCertain: boolean;
}

export function neededEdits(plan: Plan): readonly NeededEdit[] {
  return plan.stages.flatMap((stage) => [
    ...awaitsTypes(plan, stage.id) ? [typesEdit(plan, stage)] : [],
    ...conditionEdits(plan, stage),
  ]);
}

/** True for a source that takes no cell, although it was stored without that decision. */
export function awaitsTypes(
  { config, current }: Plan,
  stageId: string,
): boolean {
  const at = config.stages.findIndex(({ id }) => id === stageId);
  return current.stages[at]?.connector?.impliedOptions !==
    config.stages[at]?.connector?.impliedOptions;
}

function typesEdit(plan: Plan, stage: PlannedStage): NeededEdit {
  const { areCertain } = stage.facts.untypedCells!;
  const keeping = keyKeepingAdvice(plan, stage.id);
  // A rule would also change the keys that come from JSON.
  const naming = `To keep the stored keys, name only other columns, as in ${
    optionText("source", "types", { price: "decimal" })
  }`;
  return {
    stage,
    field: "types",
    reason:
      'Cells of CSV or a sheet reach a function or a condition as texts, and "19.90" + 5 is "19.905"',
    edit: keeping === undefined ? typesAdvice() : areCertain ? keeping : naming,
    isCertain: areCertain,
  };
}

function conditionEdits(plan: Plan, stage: PlannedStage): NeededEdit[] {
  const routes = plan.pipeline?.stages[stage.index]?.routes;
  return (routes ? refusalsOf(routes) : []).map(({ field, description }) => ({
    stage,
    field,
    reason: "A condition cannot work as it is written",
    edit: `Correct ${field}, which ${description}`,
    isCertain: true,
  }));
}
