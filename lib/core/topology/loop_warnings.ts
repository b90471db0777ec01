/** Warns of nested loops in conditions. They can hold the thread that all pipelines and Raft share for seconds. */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { quote } from "../../base/errors.ts";
import { pipelineFaultsMax } from "../limits.ts";
import { expressionsOf } from "./expressions/written_expressions.ts";

/** One warning for each such expression of a valid pipeline. */
export function loopWarnings(config: PipelineConfig): readonly string[] {
  const warnings = expressionsOf(config).filter(({ loops }) => loops > 1)
    .map(({ stageId, source }) =>
      `the condition ${quote(source)} after stage ${quote(stageId)} ` +
      "has nested loops, which can stop all pipelines of the router for seconds; " +
      "test such records in a function, and route by its result"
    );
  return [...new Set(warnings)].slice(0, pipelineFaultsMax);
}
