/**
 * Makes an expression fail if it uses a text as a number, a boolean or a time, and says how to convert the text.
 * CEL alone finds `"1" == 1` false, so the condition would look like a filter. Each cell of CSV is such a text.
 *
 * For `record.json.n == 1`:
 * - "1" fails, because it is equal as a number, and differs as a text.
 * - "2" is false in both ways.
 * - "1,0" fails, because its number is unknown.
 * - true fails too, because SQLite and MySQL write a boolean as a number.
 */
import type { ExpressionNode } from "./expression_environment.ts";
import { wrap } from "./expression_library.ts";
import { childrenOf, sourceOf } from "./expression_tree.ts";
import { nanosOfText, Timestamp } from "./time_values.ts";

type Kind = "number" | "boolean" | "time";
type Sides = readonly [ExpressionNode, ExpressionNode];

/** Compares a text or a boolean with a value of another type. The result is never true. */
type Equals = (
  value: string | boolean,
  other: unknown,
  sides: Sides,
) => false | Error;

const orders = new Set(["<", "<=", ">", ">=", "+"]);
const arithmetic = new Set(["-", "*", "/", "%"]);
const conversions = new Set(["int", "uint", "double"]);

/** Lets the nodes return these errors. The tree must have passed the check of its types. */
export function watchTexts(root: ExpressionNode): void {
  const nodes = [root];
  for (const node of nodes) nodes.push(...childrenOf(node));
  const equals = equalsAmong(nodes);
  for (const node of nodes) {
    const { op } = node;
    const sides = childrenOf(node) as unknown as Sides;
    if (op === "==" || op === "!=") watchEquality(node, sides, equals);
    else if (op === "in") watchMembership(node, sides, equals);
    else if (orders.has(op) || arithmetic.has(op) || op === "-_") {
      watchOperator(node, sides);
      if (!/[<>]/.test(op)) continue;
      if (sides.every(isCell)) watchOrder(node, sides);
      if (sides.every(mayBeTime)) watchTimeOrder(node, sides);
    } else if (node.op === "call" && conversions.has(node.args[0])) {
      watchConversion(node, node.args[0], sides[0]);
    }
  }
}

/** `x == "n/a"`, `x == 1 || x == "1"` and `x == 1 || x == true` are meant for mixed values. */
function equalsAmong(nodes: readonly ExpressionNode[]): Equals {
  const literals = new Set(
    nodes.filter(({ op }) => op === "value")
      .map(({ args }) => typeof args === "string" ? `"${args}"` : `${args}`),
  );
  return (text, other, [textNode, otherNode]) => {
    const kind = kindOf(other);
    if (kind === undefined) return false;
    if (typeof text === "boolean") {
      const isMeant = textNode.op === "value"
        ? literals.has(`${Number(text)}`)
        : otherNode.op === "value" && literals.has(`${Number(other) !== 0}`);
      return kind === "number" && !isMeant &&
        booleanMismatch(textNode, otherNode);
    }
    const spelt = numberOf(text, kind);
    if (spelt !== undefined && spelt !== Number(other)) return false;
    const isMeant = textNode.op === "value" && kind !== "time"
      ? spelt === undefined || literals.has(text)
      : otherNode.op === "value" && literals.has(`"${other}"`);
    return !isMeant && textMismatch(kind, textNode, otherNode);
  };
}

function watchEquality(
  node: ExpressionNode,
  [left, right]: Sides,
  equals: Equals,
): void {
  wrap(node, (handle) => (a, b, c, d) => {
    if (!isTextOrBoolean(a) && !isTextOrBoolean(b)) return handle(a, b, c, d);
    if (typeof a === typeof b) return (a === b) === (node.op === "==");
    const error = isTextOrBoolean(a) && typeof b !== "string"
      ? equals(a, b, [left, right])
      : equals(b, a, [right, left]);
    return error || node.op === "!=";
  });
}

function isTextOrBoolean(value: unknown): value is string | boolean {
  return typeof value === "string" || typeof value === "boolean";
}

/** A list with texts, booleans and other values is meant for each of them. */
function watchMembership(
  node: ExpressionNode,
  [left, right]: Sides,
  equals: Equals,
): void {
  const items = right.op === "list" ? right.args : [];
  wrap(node, (handle) => (value, list, c, d) => {
    if (!Array.isArray(list)) return handle(value, list, c, d);
    if (value === null) return list.includes(null);
    const isMeant = list.some((each) =>
      isTextOrBoolean(value)
        ? typeof each === typeof value
        : !isTextOrBoolean(each) && each !== null
    );
    if (isMeant) return handle(value, list, c, d);
    // A list with texts and other values is also meant for a value that is no text.
    const isMixed = typeof value !== "string" &&
      list.some((each) => typeof each !== "string" && each !== null);
    for (const [at, each] of list.entries()) {
      if (each === null || isMixed && typeof each === "string") continue;
      const item = items[at] ?? right;
      const error = isTextOrBoolean(value) && typeof each !== "string"
        ? equals(value, each, [left, item])
        : equals(each, value, [item, left]);
      if (error) return error;
    }
    return false;
  });
}

function watchOperator(node: ExpressionNode, sides: Sides): void {
  const needs = orders.has(node.op) ? undefined : "number";
  const mismatch = (value: unknown, other: unknown, at: 0 | 1) => {
    const kind = typeof value === "string" && (kindOf(other) ?? needs);
    return kind && textMismatch(kind, sides[at], sides[1 - at]);
  };
  wrap(node, (handle) => (a, b, c, d) => {
    const hasText = typeof a === "string" || typeof b === "string";
    const error = hasText && (mismatch(a, b, 0) || mismatch(b, a, 1));
    return error || handle(a, b, c, d);
  });
}

/** Two cells compare as texts, so "9" is above "10". `string()` or a literal in quotes asks for that order. */
function watchOrder(node: ExpressionNode, [left, right]: Sides): void {
  wrap(node, (handle) => (a, b, c, d) => {
    const byTexts = handle(a, b, c, d);
    if (typeof a !== "string" || typeof b !== "string") return byTexts;
    const x = numberOf(a, "number"), y = numberOf(b, "number");
    if (x === undefined || y === undefined) return byTexts;
    // Long ids can differ in digits that a double lacks.
    const isClear = handle(x, y, c, d) === byTexts || x === y && a.length > 15;
    if (isClear) return byTexts;
    return wrongOrder("number", left, right);
  });
}

/** As a text, 08:00+02:00 is behind 07:00Z. `string()` asks for that order. */
function watchTimeOrder(node: ExpressionNode, [left, right]: Sides): void {
  wrap(node, (handle) => (a, b, c, d) => {
    const byTexts = handle(a, b, c, d);
    if (typeof a !== "string" || typeof b !== "string") return byTexts;
    const hasOneForm = a.length === b.length && a[10] === b[10] &&
      a.endsWith("Z") && b.endsWith("Z");
    if (hasOneForm) return byTexts;
    const x = nanosOfText(a), y = nanosOfText(b);
    if (x === undefined || y === undefined) return byTexts;
    const byTimes = x === y
      ? node.op.endsWith("=")
      : x < y === node.op.startsWith("<");
    return byTimes === byTexts ? byTexts : wrongOrder("time", left, right);
  });
}

function wrongOrder(kind: Kind, ...sides: Sides): Error {
  const name = sourceOf(sides.find(({ op }) => op !== "value") ?? sides[0]);
  const [a, b] = sides.map((side) => `${converters[kind]}(${sourceOf(side)})`);
  return new Error(
    `${name} is text, not a ${kind}. Write ${a} and ${b}. For the order of texts, write string(${name})`,
  );
}

/** True for a field, a variable, and the literal of a time. */
function mayBeTime({ op, args }: ExpressionNode): boolean {
  if (op !== "value") return op === "." || op === "[]" || op === "id";
  return typeof args === "string" && nanosOfText(args) !== undefined;
}

/** The library reads an empty text as the integer 0. */
function watchConversion(
  node: ExpressionNode,
  name: string,
  operand: ExpressionNode,
): void {
  const source = sourceOf(operand);
  const empty =
    `${source} is empty, so ${name}() cannot read it. Test for that first, as in ${source} != '' && …`;
  const wayOut = name === "double"
    ? "Give the column"
    : "Use double() for a fraction, or give the column";
  const unreadable =
    `${source} is text that ${name}() cannot read. ${wayOut} a type with "types" at the source`;
  wrap(node, (handle) => (values, b, c, d) => {
    if (values[0] === "") return new Error(empty);
    try {
      return handle(values, b, c, d);
    } catch (error) {
      return typeof values[0] === "string" ? new Error(unreadable) : error;
    }
  });
}

/** True for a field of the payload. Its type is not known before. */
function isCell(node: ExpressionNode): boolean {
  return (node.op === "." || node.op === "[]") &&
    /^record\.(payload|json)/.test(sourceOf(node));
}

function kindOf(value: unknown): Kind | undefined {
  if (value instanceof Timestamp) return "time";
  // A uint is an object around a bigint.
  const type = typeof value?.valueOf();
  if (type === "number" || type === "bigint") return "number";
  return type === "boolean" ? "boolean" : undefined;
}

/** The number that a text spells. A boolean is 1 or 0. Undefined if it spells none. */
function numberOf(text: string, kind: Kind): number | undefined {
  if (kind === "time" || text.trim() === "") return undefined;
  const value = kind === "number"
    ? Number(text)
    : ["false", "true"].indexOf(text.toLowerCase());
  const isSpelt = kind === "number" ? !Number.isNaN(value) : value >= 0;
  return isSpelt ? value : undefined;
}

const converters = { number: "double", boolean: "bool", time: "timestamp" };

/** It has no value of a record, so all records of a file have the same reason. */
export function textMismatch(
  kind: Kind,
  text: ExpressionNode,
  other?: ExpressionNode,
): Error {
  const name = sourceOf(text), converted = `${converters[kind]}(${name})`;
  if (other && kind !== "time" && (text.op === "value" || text.op === "list")) {
    const value = sourceOf(other);
    return new Error(
      `${value} is a ${kind}, not text. Write ${name} without quotes, or compare it with string(${value})`,
    );
  }
  const wayOut = kind === "time" || name.startsWith("record.metadata")
    ? `Write ${converted}`
    : `Write ${converted}. If it is a cell of CSV, you can instead add "types: infer" or a type for this column to the source`;
  return new Error(`${name} is text, not a ${kind}. ${wayOut}`);
}

function booleanMismatch(
  boolean: ExpressionNode,
  number: ExpressionNode,
): Error {
  return new Error(
    boolean.op === "value"
      ? `${
        sourceOf(number)
      } is a number, not a boolean. Write 1 for true, and 0 for false`
      : `${
        sourceOf(boolean)
      } is a boolean, not a number. Compare it with true or false`,
  );
}
