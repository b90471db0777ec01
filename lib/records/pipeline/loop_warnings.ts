/** Warns of nested loops in conditions. They can hold the thread that all pipelines and Raft share for seconds. */
import type {
  Condition,
  PipelineConfig,
} from "../../../proto/messages/router.ts";
import { quote } from "../../base/errors.ts";
import { pipelineFaultsMax } from "../limits.ts";
import { compileExpression } from "./expression.ts";

/** One warning for each such expression of a valid pipeline. */
export function loopWarnings(
  { stages, edges }: PipelineConfig,
): readonly string[] {
  const conditions = [
    ...edges.map(({ fromStage, condition }) => ({ id: fromStage, condition })),
    ...stages.flatMap(({ id, routingRules }) =>
      routingRules.map(({ condition }) => ({ id, condition }))
    ),
  ];
  const warnings = conditions.flatMap(({ id, condition }) =>
    expressionsIn(condition).filter(hasNestedLoops).map((expression) =>
      `the condition ${quote(expression)} after stage ${quote(id)} ` +
      "has nested loops, which can stop all pipelines of the router for seconds; " +
      "test such records in a function, and route by its result"
    )
  );
  return [...new Set(warnings)].slice(0, pipelineFaultsMax);
}

function expressionsIn(condition: Condition | undefined): string[] {
  if (condition === undefined) return [];
  const { expression, and, or, not } = condition;
  if (expression !== undefined) return [expression];
  return ((and ?? or)?.conditions ?? [not?.condition]).flatMap(expressionsIn);
}

function hasNestedLoops(source: string): boolean {
  const result = compileExpression(source);
  return result.kind === "compiled" && result.expression.loops > 1;
}
