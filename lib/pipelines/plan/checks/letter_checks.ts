/** The rules for the sink connector that stores the dead letters of a pipeline. */
import type { FieldViolation } from "../../../base/errors.ts";
import { buffers } from "../../../connectors/connectors.ts";
import { isMirror } from "../../../connectors/shared/mirror/options.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";

export function letterSinkFaults({ reading }: Plan): readonly FieldViolation[] {
  const rule = reading.letterSink && brokenRule(reading.letterSink);
  return rule ? [{ field: "dead_letter.connector", description: rule }] : [];
}

function brokenRule(
  { config, options, facts }: PlannedStage,
): string | undefined {
  const buffer = buffers.find(({ name }) => name === config.connector?.name);
  if (buffer) {
    return `must not be a buffer: ${buffer.forStages}`;
  }
  if (isMirror(options)) {
    return "must not be a mirror, which takes only the changes of its source";
  }
  if (facts.table?.isReplaced) {
    return 'must not have "replace", which would delete earlier dead letters';
  }
  if (facts.totals) return 'must not have "aggregate", which keeps no records';
  return facts.needsProtocol &&
    `must take JSON, but it takes only ${facts.needsProtocol}`;
}
