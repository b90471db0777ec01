/** Finds the tables that do not say what happens to a row that a source sends again. */
import { type FieldViolation, quote } from "../../../base/errors.ts";
import { stagesBehind } from "./edge_checks.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";

/** For a new pipeline. Its table can be a copy or a history, and only the user knows which. */
export function repeatFaults(plan: Plan): readonly FieldViolation[] {
  return undecidedTables(plan, "sendsUpdates").map(({ id, index }) => ({
    field: `stages[${index}]`,
    description: `(${
      quote(id)
    }) needs "on_conflict", because its query sends each changed row again. To keep one row for each key, set "key" and on_conflict: update. To add a row for each change, set on_conflict: error`,
  }));
}

export function repeatWarnings(plan: Plan): string[] {
  return undecidedTables(plan, "sendsRowsAgain").map(({ id }) =>
    `Stage ${
      quote(id)
    } has no "on_conflict", but a query can send a row again. That makes a second row, or a dead letter. Set "key" and on_conflict: update`
  );
}

function undecidedTables(
  plan: Plan,
  fact: "sendsUpdates" | "sendsRowsAgain",
): readonly PlannedStage[] {
  const sources = plan.stages.filter(({ facts }) => facts[fact]);
  return stagesBehind(plan, sources.map(({ id }) => id))
    .filter(({ facts, config }) =>
      facts.onlyInserts && !facts.table?.isReplaced &&
      !JSON.parse(config.connector!.options).on_conflict
    );
}
