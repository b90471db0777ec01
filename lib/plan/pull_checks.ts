/** Finds the options that have no effect on a sink whose records are pulled. */
import { type Stage, UnavailablePolicy } from "../../proto/messages/router.ts";
import { quote } from "../base/errors.ts";
import type { Plan } from "./plan.ts";

export function isPulled({ serviceSelector }: Stage): boolean {
  return serviceSelector?.labels["conveyor/delivery"] === "pull";
}

/** The value `block` gets no warning, because it says what the stage does. */
export function pullWarnings({ config, pipeline }: Plan): string[] {
  return config.stages.flatMap((stage, at) => {
    if (!isPulled(stage)) return [];
    const ignored = [
      stage.onError !== undefined &&
      pipeline?.stages[at]?.onError !== "block" &&
      "on_error",
      stage.retry?.maxAttempts && "retry.max_attempts",
      stage.onUnavailable !== UnavailablePolicy.Block && "on_unavailable",
    ].filter((name) => typeof name === "string");
    if (ignored.length === 0) return [];
    const names = ignored.map((name) => quote(name)).join(" and ");
    return `Stage ${quote(stage.id)} is pulled, so it ignores ${names}. ` +
      "Its records wait until a consumer accepts them, and a rejected one holds up the later batches. " +
      `Remove ${names}, and let the consumer accept a record that it cannot use`;
  });
}
