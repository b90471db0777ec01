/**
 * Notices when `int()` or `uint()` reads an empty text as 0, such as an empty cell of CSV. In CEL that is an error.
 * Pipelines can rely on the 0, so it stays, with a warning. It is no failure and no mismatch, so it makes no dead letter.
 *
 * For an empty `stock`:
 * - `int(stock) < 10` is true. A second evaluation by CEL's rule fails, so the 0 has decided, and there is a warning.
 * - `int(stock) < 10 && stock != ""` is false by both rules, so there is no warning.
 */
import type { ExpressionNode } from "./expression_environment.ts";
import { wrap } from "./expression_library.ts";
import { childrenOf, sourceOf } from "./expression_tree.ts";

/** It can be thrown for each record of a file, so it is made once. */
const noNumber = new Error("an empty text is no number");

/** Watches the evaluations of one expression. */
export class EmptyTexts {
  /** Describes the first empty text that was read as 0 since `begin`. */
  found: string | undefined;
  #isStrict = false;

  /** The tree must have passed the check of its types. */
  constructor(root: ExpressionNode) {
    const nodes = [root];
    for (const node of nodes) {
      nodes.push(...childrenOf(node));
      if (node.op === "call" && ["int", "uint"].includes(node.args[0])) {
        this.#watch(node, sourceOf(node.args[1][0]!));
      }
    }
  }

  /** Starts an evaluation. */
  begin(): void {
    this.found = undefined;
  }

  /** True if the expression has no result without the 0. */
  needsZero(evaluate: () => unknown): boolean {
    this.#isStrict = true;
    try {
      return typeof evaluate() !== "boolean";
    } catch {
      return true;
    } finally {
      this.#isStrict = false;
    }
  }

  #watch(node: ExpressionNode, name: string): void {
    const reason = `${name} is empty, and ${sourceOf(node)} reads it as 0. ` +
      `Test for that first, as in ${name} != '' && …`;
    wrap(node, (handle) => (values, b, c, d) => {
      if (values[0] === "") {
        if (this.#isStrict) throw noNumber;
        this.found ??= reason;
      }
      return handle(values, b, c, d);
    });
  }
}
