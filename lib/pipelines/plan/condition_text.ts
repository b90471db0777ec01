/** Conditions as one line for people. */
import type { Condition, Edge, Stage } from "../../../proto/messages/router.ts";
import { quote } from "../../base/errors.ts";

/** When a record follows an edge. Empty if it always does. The rules of a stage replace the conditions of its edges. */
export function edgeText(
  { toStage, condition }: Pick<Edge, "toStage" | "condition">,
  rules: Stage["routingRules"],
): string {
  const textOf = (each: Condition) => each.expression ?? conditionText(each);
  if (rules.length === 0) return condition ? textOf(condition) : "";
  return rules.filter(({ targetStages }) => targetStages.includes(toStage))
    .map(({ condition }) => condition ? textOf(condition) : "otherwise").join(
      " or ",
    ) || "never";
}

export function conditionText(condition: Condition | undefined): string {
  const { expression, recordType, metadataMatch, and, or, not } = condition ??
    {};
  if (expression !== undefined) return quote(expression);
  if (recordType !== undefined) return `record_type ${quote(recordType)}`;
  if (metadataMatch) {
    return `metadata ${metadataMatch.key} ${quote(metadataMatch.pattern)}`;
  }
  if (not) return `not ${conditionText(not.condition)}`;
  const parts = (and ?? or)?.conditions.map(conditionText);
  return parts ? `(${parts.join(and ? " and " : " or ")})` : "always";
}
