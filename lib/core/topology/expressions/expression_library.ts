/**
 * The parts of the CEL library that its types leave out. Its version is pinned, and
 * tests/update/conditions_test.ts fails if they change.
 */
import type { ExpressionNode } from "./expression_environment.ts";

/** Prefix of the names that replace those of the library, because a name cannot be registered again. */
export const replacedPrefix = "conveyor_";

/** Computes a node from the values of its operands. */
// deno-lint-ignore no-explicit-any -- the arguments depend on the operator
export type Handle = (a: any, b: any, c: any, d?: any) => unknown;

type Evaluate = (cel: Evaluator, node: CheckedNode, scope: unknown) => unknown;

/** As a text, it is the name of the type. */
interface CelType {
  readonly kind: string;
  /** Reads a field of a value. Undefined if it is missing. */
  readonly fieldLazy: Handle;
}

/** A node after the check of its types. */
export type CheckedNode = ExpressionNode & {
  readonly checkedType: CelType;
  handle: Handle;
  evaluate: Evaluate;
  readonly meta: {
    /** The library's own evaluation. */
    readonly evaluate: Evaluate;
    /** The node that a loop or a constant stands for. */
    readonly alternate?: CheckedNode;
  };
};

export interface Evaluator {
  debugType(value: unknown): CelType;
}

/** Replaces the handle of a node, if it has one. */
export function wrap(
  node: ExpressionNode,
  around: (handle: Handle) => Handle,
): void {
  const checked = node as { handle?: Handle };
  if (checked.handle) checked.handle = around(checked.handle);
}
