// Pure: no I/O, no clock, no randomness.
/** Lists the valid expressions in the edges and rules of a pipeline. */
import type {
  Condition,
  PipelineConfig,
} from "../../../../proto/messages/router.ts";
import { compileExpression, type Expression } from "./expression.ts";

export interface WrittenExpression extends Expression {
  /** The stage whose records it tests. */
  readonly stageId: string;
  readonly source: string;
}

export function expressionsOf(
  { stages, edges }: PipelineConfig,
): readonly WrittenExpression[] {
  const conditions = [
    ...edges.map(({ fromStage, condition }) => ({ id: fromStage, condition })),
    ...stages.flatMap(({ id, routingRules }) =>
      routingRules.map(({ condition }) => ({ id, condition }))
    ),
  ];
  return conditions.flatMap(({ id: stageId, condition }) =>
    sourcesIn(condition).flatMap((source) => {
      const result = compileExpression(source);
      if (result.kind !== "compiled") return [];
      return [{ ...result.expression, stageId, source }];
    })
  );
}

function sourcesIn(condition: Condition | undefined): string[] {
  if (condition === undefined) return [];
  const { expression, and, or, not } = condition;
  if (expression !== undefined) return [expression];
  return ((and ?? or)?.conditions ?? [not?.condition]).flatMap(sourcesIn);
}
