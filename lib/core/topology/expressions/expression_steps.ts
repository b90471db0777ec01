/**
 * Walks the tree of an expression in the library's order, and lets the library compute each operator and function.
 * The library's own walk needs a parsed payload. It also makes and throws an Error for each missing field, which
 * costs several times as much as routing the record.
 *
 * For `record.json.user.age > 17 || record.json.total > 9` and the payload `{"user":{},"total":"12"}`:
 * 1. `record.json` and `.user` give a `LazyHolder`, because only a field of them is read.
 * 2. `.age` returns `missing`, and `>` passes that on. It would also return `missing` for an age of null.
 * 3. The second `>` returns an error, because a text is no number.
 * 4. `||` returns that error, so the record becomes a dead letter. For a total of 5, it returns `missing`, and the
 *    record does not match. For a total of 12, it returns true.
 */
import type { ExpressionNode } from "./expression_environment.ts";
import {
  type CheckedNode,
  type Evaluator,
  wrap,
} from "./expression_library.ts";
import { ExpressionRecord } from "./expression_record.ts";
import { childrenOf, sourceOf } from "./expression_tree.ts";
import { LazyHolder, parsed } from "./lazy_json.ts";
import { textMismatch } from "./text_mismatch.ts";
import { Duration, Timestamp } from "./time_values.ts";

/** Gives the value of a node. If it fails, it returns or throws an Error. */
type Step = (cel: Evaluator, scope: unknown) => unknown;

/** The error of a node that needs a field which is missing or null. Each other error is a failure on a value. */
export const missing: Error = new Error("a field is missing or null");

const binaryOperators = new Set("== != < <= > >= + - * / %".split(" "));
/** The operators and functions for which null is a value. */
const takingNull = new Set(["==", "!=", "type", "dyn"]);

/** From now on, the checked expression gives a boolean. Otherwise it returns or throws an Error. */
export function installSteps(root: ExpressionNode): void {
  const step = booleanStep(root);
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
      return unaryStep(node, booleanStep(node.args));
    case "-_":
      return unaryStep(node, stepOf(node.args));
    case "?:":
      return choiceStep(...node.args);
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

/** Gives a boolean or an Error. */
function booleanStep(node: ExpressionNode): Step {
  const step = stepOf(node);
  if (`${(node as CheckedNode).checkedType}` === "bool") return step;
  return (cel, scope) => {
    const value = step(cel, scope) ?? missing;
    if (typeof value === "boolean" || value instanceof Error) return value;
    return typeof value === "string"
      ? textMismatch("boolean", node)
      : new Error(`${sourceOf(node)} is neither true nor false`);
  };
}

/** Returns what the step throws. */
function attempt(step: Step, cel: Evaluator, scope: unknown): unknown {
  try {
    return step(cel, scope);
  } catch (error) {
    return error;
  }
}

function unaryStep(node: CheckedNode, operand: Step): Step {
  return (cel, scope) => {
    const value = operand(cel, scope) ?? missing;
    return value instanceof Error ? value : node.handle(value, node, cel);
  };
}

function binaryStep(node: CheckedNode, left: Step, right: Step): Step {
  const takesNull = takingNull.has(node.op);
  return (cel, scope) => {
    const a = left(cel, scope);
    if (a instanceof Error) return a;
    const b = right(cel, scope);
    if (b instanceof Error) return b;
    if ((a === null || b === null) && !takesNull) return missing;
    return node.handle(a, b, node, cel);
  };
}

function fieldStep(
  node: CheckedNode & { op: "." | "[]" },
  isLazy: boolean,
): Step {
  const [left, right] = node.args, type = (left as CheckedNode).checkedType;
  wrap(node, (handle) => (holder, key, _, cel) => {
    let value: unknown;
    if (typeof key === "string") {
      value = type.kind === "map"
        ? type.fieldLazy(holder, key, node, cel)
        : fieldOf(holder, key, isLazy, node, cel);
      if (value === undefined) return absence(holder, key, left);
    } else {
      value = elementOf(holder, key, left);
      if (value === undefined) return handle(parsed(holder), key, node, cel);
    }
    return isLazy ? value : parsed(value);
  });
  const holderStep = stepOf(left, true);
  if (typeof right !== "string") {
    return binaryStep(node, holderStep, stepOf(right));
  }
  return (cel, scope) => {
    const holder = holderStep(cel, scope) ?? missing;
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
  // The library would show the members of these classes.
  if (holder instanceof Timestamp || holder instanceof Duration) return;
  return cel.debugType(holder).fieldLazy(holder, name, node, cel);
}

/** The error for a field that the holder lacks. Only the record and its objects can miss a field. */
function absence(holder: unknown, name: string, node: ExpressionNode): Error {
  if (holder instanceof LazyHolder ? holder.isObject : holder instanceof Map) {
    return missing;
  }
  if (holder instanceof ExpressionRecord) {
    const isPayload = name === "json" || name === "payload";
    return isPayload && holder.mustBeJson ? notJson : missing;
  }
  const source = sourceOf(node);
  return new Error(
    node.op === "map"
      ? `${source} lacks the key`
      : `${source} is not an object, so it has no fields. Test for the field first, with has()`,
  );
}

const notJson = new Error(
  "the payload is not JSON. Test for that first, as in has(record.json) && …",
);

/** An element behind the end of a list of the record is missing. Undefined if the library must decide. */
function elementOf(
  holder: unknown,
  key: unknown,
  node: ExpressionNode,
): unknown {
  if (typeof key !== "bigint" && typeof key !== "number") return undefined;
  const index = Number(key);
  if (!Number.isInteger(index) || index < 0) return undefined;
  if (holder instanceof LazyHolder && !holder.isObject) {
    const element = holder.member(index);
    return element === undefined ? missing : element;
  }
  const isBehind = Array.isArray(holder) && index >= holder.length;
  return isBehind && node.op !== "list" ? missing : undefined;
}

function hasStep(path: ExpressionNode): Step {
  const field = pathStep(path);
  return (cel, scope) => {
    const value = field(cel, scope);
    return value instanceof Error ? value : value !== undefined;
  };
}

/** The path in `has(a.b.c)` has no handles. It gives undefined if one of its fields is missing. */
function pathStep(node: ExpressionNode, isLast = true): Step {
  if (node.op !== ".") return stepOf(node);
  const [left, name] = node.args;
  const before = pathStep(left, false);
  return (cel, scope) => {
    const holder = before(cel, scope);
    if (holder === undefined || holder instanceof Error) return holder;
    const value = fieldOf(holder, name, true, node, cel);
    if (value !== undefined || isLast) return value;
    const isRecord = holder instanceof ExpressionRecord;
    const error = isRecord ? absence(holder, name, left) : missing;
    return error === missing ? undefined : error;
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
    const holder = holderStep(cel, scope) ?? missing;
    if (holder instanceof Error) return holder;
    const isName = typeof key === "string";
    return isName && holder instanceof LazyHolder && holder.isObject
      ? holder.member(key) !== undefined
      : node.handle(key, parsed(holder), node, cel);
  };
}

/** A side with the decisive value decides, even if the other side fails. A missing field hides no failure. */
function logicalStep(
  decisive: boolean,
  left: ExpressionNode,
  right: ExpressionNode,
): Step {
  const leftStep = booleanStep(left), rightStep = booleanStep(right);
  return (cel, scope) => {
    const a = attempt(leftStep, cel, scope);
    if (a === decisive) return a;
    if (a === !decisive) return rightStep(cel, scope);
    const b = attempt(rightStep, cel, scope);
    return b === decisive || a === missing && b !== !decisive ? b : a;
  };
}

function choiceStep(
  test: ExpressionNode,
  ifTrue: ExpressionNode,
  ifFalse: ExpressionNode,
): Step {
  const testStep = booleanStep(test);
  const trueStep = stepOf(ifTrue), falseStep = stepOf(ifFalse);
  return (cel, scope) => {
    const value = testStep(cel, scope);
    if (value === true) return trueStep(cel, scope);
    return value === false ? falseStep(cel, scope) : value;
  };
}

/** The library begins with the last argument. A call with only literals is computed once. */
function callStep(node: CheckedNode & { op: "call" | "rcall" }): Step {
  const steps = operandSteps(node);
  const takesNull = takingNull.has(node.args[0]);
  const step: Step = (cel, scope) => {
    const values = new Array<unknown>(steps.length);
    for (let at = steps.length - 1; at >= 0; at--) {
      const value = values[at] = steps[at]!(cel, scope);
      if (value instanceof Error) return value;
      if (value === null && !takesNull) return missing;
    }
    return node.op === "call"
      ? node.handle(values, node, cel)
      : node.handle(values, cel, node);
  };
  if (childrenOf(node).some(({ op }) => op !== "value")) return step;
  let constant: unknown;
  return (cel, scope) => constant ??= step(cel, scope);
}

/**
 * `all` and `exists` throw the error of the first element that has one. If that is `missing`, it can hide a failure.
 * The other loops would end at it. So their test is false for that element.
 */
function loopStep(node: CheckedNode & { op: "rcall" }): Step {
  const [name, items, [, ...bodies]] = node.args;
  const loop = node.meta.alternate!, itemsStep = stepOf(items);
  let failure: Error | undefined;
  for (const body of bodies) {
    const isTest = name !== "map" || body !== bodies.at(-1);
    const step = isTest ? booleanStep(body) : stepOf(body);
    const isQuantifier = name === "all" || name === "exists";
    const ifMissing = isQuantifier ? missing : isTest ? false : gapOf(body);
    installThrowing(body, (cel, scope) => {
      let value = attempt(step, cel, scope);
      if (value === missing) value = ifMissing;
      if (value instanceof Error && value !== missing) failure ??= value;
      return value;
    });
  }
  return (cel, scope) => {
    const items = itemsStep(cel, scope) ?? missing;
    if (items instanceof Error) return items;
    try {
      return loop.handle(items, loop.args, cel, scope);
    } catch (error) {
      return failure ?? error;
    } finally {
      failure = undefined;
    }
  };
}

/** The value of `map` for an element with a missing field. A list of a known type cannot hold null. */
function gapOf(body: ExpressionNode): false | null | Error {
  const type = `${(body as CheckedNode).checkedType}`;
  if (type === "bool") return false;
  return type === "dyn" ? null : new Error(
    `${
      sourceOf(body)
    } needs a field that an element lacks. Leave such elements out first, as in filter(i, i.price != null)`,
  );
}

/** For a variable, and for the literal of a list or a map. */
function libraryStep(node: CheckedNode): Step {
  for (const child of childrenOf(node)) installThrowing(child, stepOf(child));
  const meant = node.meta.alternate ?? node, { evaluate } = meant.meta;
  return (cel, scope) => evaluate(cel, meant, scope);
}

/** For a node that the library evaluates. It would take a returned Error for a value. */
function installThrowing(node: ExpressionNode, step: Step): void {
  if (node.op === "value") return;
  (node as CheckedNode).evaluate = (cel, _, scope) => {
    const value = step(cel, scope);
    if (value instanceof Error) throw value;
    return value;
  };
}
