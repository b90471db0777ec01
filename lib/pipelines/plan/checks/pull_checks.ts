/** Finds the options that a sink cannot follow if its records are pulled. */
import {
  ErrorPolicy,
  type PipelineConfig,
  type Stage,
  UnavailablePolicy,
} from "../../../../proto/messages/router.ts";
import type { FieldViolation } from "../../../base/errors.ts";

export function isPulled({ serviceSelector }: Stage): boolean {
  return serviceSelector?.labels["conveyor/delivery"] === "pull";
}

/** The value `block` is no fault, because it says what the stage does. */
export function pullFaults({ stages }: PipelineConfig): FieldViolation[] {
  return stages.flatMap((stage, at) => {
    if (!isPulled(stage)) return [];
    const isSet = {
      "on_error": stage.onError === ErrorPolicy.DeadLetter,
      "retry.max_attempts": Boolean(stage.retry?.maxAttempts),
      "on_unavailable": stage.onUnavailable !== UnavailablePolicy.Block,
    };
    return Object.entries(isSet).filter(([, is]) => is).map(([name]) => ({
      field: `stages[${at}].${name}`,
      description:
        "must not be set on a pulled sink, whose records wait until a consumer accepts them: " +
        "remove it, and let the consumer accept a record that it cannot use",
    }));
  });
}
