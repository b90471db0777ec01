/** Finds the tables that are not ready for a source that sends a row again. */
import { quote } from "../base/errors.ts";
import { stagesBehind } from "./edge_checks.ts";
import type { Plan } from "./plan.ts";

export function repeatWarnings(plan: Plan): string[] {
  const sources = plan.stages.filter(({ facts }) => facts.sendsRowsAgain);
  return stagesBehind(plan, sources.map(({ id }) => id))
    .filter(({ facts }) => facts.onlyInserts && !facts.table?.isReplaced)
    .map(({ id }) =>
      `Stage ${
        quote(id)
      } has no "on_conflict", but a query can send a row again. That makes a second row, or a dead letter. Set "key" and on_conflict: update`
    );
}
