/**
 * Walks the tree of an expression in the library's order, and lets the library compute each operator and function.
 * The library's own walk needs a parsed payload. It also makes and throws an Error for each missing field, which
 * costs several times as much as routing the record.
 *
 * For `record.json.user.age > 17 || record.type == "a"` and the payload `{"user":{}}`:
 * 1. `record.json` and `.user` give a `LazyHolder`, because only a field of them is read.
 * 2. `.age` returns the error "No such key: age", which is made once for all records.
 * 3. `>` passes that error on.
 * 4. `||` gives true if the type is "a", and otherwise the error.
 */
import type { ExpressionNode } from "./expression_environment.ts";
import {
  type CheckedNode,
  type Evaluator,
  wrap,
} from "./expression_library.ts";
import { ExpressionRecord } from "./expression_record.ts";
import { childrenOf } from "./expression_tree.ts";
import { LazyHolder, parsed } from "./lazy_json.ts";

/** Gives the value of a node. If it fails, it returns or throws an Error. */
type Step = (cel: Evaluator, scope: unknown) => unknown;

const binaryOperators = new Set("== != < <= > >= + - * / %".split(" "));

/** From now on, the checked expression can also return the Error with which it fails. */
export function installSteps(root: ExpressionNode): void {
  const step = stepOf(root);
  (root as CheckedNode).evaluate = (cel, _, scope) => step(cel, scope);
}

/** With `isLazy`, the step may give a `LazyHolder`. The library never gets one. */
function stepOf(expression: ExpressionNode, isLazy = false): Step {
  const node = expression as CheckedNode;
  switch (node.op) {
    case "value": {
      const value = node.args;
      return () => value;
    }
    case ".":
    case "[]":
      return fieldStep(node, isLazy);
    case "in":
      return membershipStep(node, ...node.args);
    case "&&":
    case "||":
      return logicalStep(node.op === "||", ...node.args);
    case "!_":
    case "-_":
      return unaryStep(node, stepOf(node.args));
    case "?:":
      return choiceStep(node);
    case "call":
      return node.args[0] === "has"
        ? hasStep(node.args[1][0]!)
        : callStep(node);
    case "rcall":
      return node.meta.alternate ? loopStep(node) : callStep(node);
    default: {
      if (!binaryOperators.has(node.op)) return libraryStep(node);
      const [left, right] = operandSteps(node);
      return binaryStep(node, left!, right!);
    }
  }
}

function operandSteps(node: ExpressionNode): Step[] {
  return childrenOf(node).map((operand) => stepOf(operand));
}

function unaryStep(node: CheckedNode, operand: Step): Step {
  return (cel, scope) => {
    const value = operand(cel, scope);
    return value instanceof Error ? value : node.handle(value, node, cel);
  };
}

function binaryStep(node: CheckedNode, left: Step, right: Step): Step {
  return (cel, scope) => {
    const a = left(cel, scope);
    if (a instanceof Error) return a;
    const b = right(cel, scope);
    return b instanceof Error ? b : node.handle(a, b, node, cel);
  };
}

function fieldStep(
  node: CheckedNode & { op: "." | "[]" },
  isLazy: boolean,
): Step {
  const [left, right] = node.args, type = (left as CheckedNode).checkedType;
  const missing = missingField(node);
  wrap(node, (handle) => (holder, key, _, cel) => {
    let value: unknown;
    if (typeof key === "string") {
      value = type.kind === "map"
        ? type.fieldLazy(holder, key, node, cel)
        : fieldOf(holder, key, isLazy, node, cel);
      if (value === undefined) return missing(key, cel);
    } else {
      value = elementOf(holder, key);
      if (value === undefined) return handle(parsed(holder), key, node, cel);
    }
    return isLazy ? value : parsed(value);
  });
  const holderStep = stepOf(left, true);
  if (typeof right !== "string") {
    return binaryStep(node, holderStep, stepOf(right));
  }
  return (cel, scope) => {
    const holder = holderStep(cel, scope);
    return holder instanceof Error
      ? holder
      : node.handle(holder, right, node, cel);
  };
}

/** Undefined if the holder has no such field. */
function fieldOf(
  holder: unknown,
  name: string,
  isLazy: boolean,
  node: ExpressionNode,
  cel: Evaluator,
): unknown {
  if (holder instanceof LazyHolder) return holder.member(name);
  if (isLazy && holder instanceof ExpressionRecord) {
    if (name === "json" || name === "payload") return holder.lazyPayload;
    if (name === "metadata") return holder.metadata;
  }
  return cel.debugType(holder).fieldLazy(holder, name, node, cel);
}

/** Undefined if the library must decide. */
function elementOf(holder: unknown, index: unknown): unknown {
  const isNumber = typeof index === "bigint" || typeof index === "number";
  return isNumber && holder instanceof LazyHolder
    ? holder.member(Number(index))
    : undefined;
}

/** Keeps the latest error of one place in the expression. */
function missingField(
  node: ExpressionNode,
): (name: string, cel: Evaluator) => Error {
  let kept: { name: string; error: Error } | undefined;
  return (name, cel) => {
    if (kept?.name === name) return kept.error;
    const error = cel.createError("no_such_key", `No such key: ${name}`, node);
    // A stack would keep the callers and their batch in memory.
    error.stack = "";
    kept = { name, error };
    return error;
  };
}

function hasStep(path: ExpressionNode): Step {
  const field = pathStep(path, true);
  return (cel, scope) => {
    const value = field(cel, scope);
    return value instanceof Error ? value : value !== undefined;
  };
}

/** The path in `has(a.b.c)` has no handles. Only its last field may be missing. */
function pathStep(node: ExpressionNode, isLast: boolean): Step {
  if (node.op !== ".") return stepOf(node);
  const before = pathStep(node.args[0], false), name = node.args[1];
  const missing = missingField(node);
  return (cel, scope) => {
    const holder = before(cel, scope);
    if (holder instanceof Error) return holder;
    const value = fieldOf(holder, name, true, node, cel);
    return value !== undefined || isLast ? value : missing(name, cel);
  };
}

function membershipStep(
  node: CheckedNode,
  left: ExpressionNode,
  right: ExpressionNode,
): Step {
  const keyStep = stepOf(left), holderStep = stepOf(right, true);
  return (cel, scope) => {
    const key = keyStep(cel, scope);
    if (key instanceof Error) return key;
    const holder = holderStep(cel, scope);
    if (holder instanceof Error) return holder;
    const isName = typeof key === "string";
    return isName && holder instanceof LazyHolder && holder.isObject
      ? holder.member(key) !== undefined
      : node.handle(key, parsed(holder), node, cel);
  };
}

/** A side with the decisive value decides, even if the other side fails. Of two failures, the right one counts. */
function logicalStep(
  decisive: boolean,
  left: ExpressionNode,
  right: ExpressionNode,
): Step {
  const leftStep = stepOf(left), rightStep = stepOf(right);
  return (cel, scope) => {
    let a: unknown;
    try {
      a = leftStep(cel, scope);
    } catch (error) {
      a = error;
    }
    if (a === decisive) return a;
    const b = rightStep(cel, scope);
    const value = b === !decisive ? a : b;
    if (typeof value === "boolean" || value instanceof Error) return value;
    const type = cel.debugRuntimeType(value);
    return cel.createError(
      "invalid_logical_operand",
      `Logical operator requires bool operands, got '${type}'`,
      left,
    );
  };
}

function choiceStep(node: CheckedNode): Step {
  const [test, ifTrue, ifFalse] = operandSteps(node) as [Step, Step, Step];
  return (cel, scope) => {
    const value = test(cel, scope);
    if (value === true) return ifTrue(cel, scope);
    if (value === false) return ifFalse(cel, scope);
    return value instanceof Error ? value : node.handle(value, cel, node);
  };
}

/** The library begins with the last argument. */
function callStep(node: CheckedNode): Step {
  const steps = operandSteps(node);
  return (cel, scope) => {
    const values = new Array<unknown>(steps.length);
    for (let at = steps.length - 1; at >= 0; at--) {
      const value = values[at] = steps[at]!(cel, scope);
      if (value instanceof Error) return value;
    }
    return node.op === "call"
      ? node.handle(values, node, cel)
      : node.handle(values, cel, node);
  };
}

function loopStep(node: CheckedNode & { op: "rcall" }): Step {
  const loop = node.meta.alternate!, itemsStep = stepOf(node.args[1]);
  node.args[2].slice(1).forEach(installThrowing);
  return (cel, scope) => {
    const items = itemsStep(cel, scope);
    if (items instanceof Error) return items;
    return loop.handle(items, loop.args, cel, scope);
  };
}

/** For a variable, and for the literal of a list or a map. */
function libraryStep(node: CheckedNode): Step {
  childrenOf(node).forEach(installThrowing);
  const meant = node.meta.alternate ?? node, { evaluate } = meant.meta;
  return (cel, scope) => evaluate(cel, meant, scope);
}

/** For a node that the library evaluates. It would take a returned Error for a value. */
function installThrowing(node: ExpressionNode): void {
  if (node.op === "value") return;
  const step = stepOf(node);
  (node as CheckedNode).evaluate = (cel, _, scope) => {
    const value = step(cel, scope);
    if (value instanceof Error) throw value;
    return value;
  };
}
