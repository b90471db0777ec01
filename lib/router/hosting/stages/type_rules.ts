/** Tells a sink with `replace` what the option `types` of its sources says. */
import { digest } from "../../../connectors/shared/contract/digest.ts";
import {
  type GivenTypes,
  otherColumns,
} from "../../../connectors/shared/formats/cells/given_types.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { sourcesOf } from "../../../pipelines/plan/checks/replace_checks.ts";
import type { TypeRule } from "../../../connectors/shared/column_types/usual_type.ts";

/** By the name of the column. Targets store the ids, so these never change. */
export function typeRules(plan: Plan, sinkId: string): Map<string, TypeRule> {
  const sink = plan.stages.find(({ id }) => id === sinkId);
  const given = (sink ? sourcesOf(plan, sink) : [])
    .flatMap(({ options }) => [...Object(options).types as GivenTypes ?? []]);
  return new Map(given.map(([name, rule]) => {
    const { written, format, decimal_comma, thousands, unit, nulls } = rule;
    const spelling = [format, decimal_comma, thousands, unit, rule.accounting];
    const text = JSON.stringify([written?.type, nulls, spelling]);
    return [name, {
      id: digest([text]).slice(0, 8),
      namesType: rule.type !== undefined,
      namesColumn: name !== otherColumns,
    }];
  }));
}
