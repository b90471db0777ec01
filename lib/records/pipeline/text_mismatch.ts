/**
 * Notices when an expression uses a text as a number, a boolean or a time. CEL then fails, or finds
 * `"1" == 1` false, and the condition looks like a filter. Each cell of CSV is such a text.
 */
import { type ExpressionNode, loopNames } from "./expression_environment.ts";
import { wrap } from "./expression_library.ts";
import { childrenOf, sourceOf } from "./expression_tree.ts";

type Kind = "number" | "boolean" | "time";

const orders = new Set(["<", "<=", ">", ">=", "+"]);
const arithmetic = new Set(["-", "*", "/", "%"]);
const conversions = new Set(["int", "uint", "double"]);
/** It is thrown for each record of a file, so it is made once. */
const mismatched = new Error("a text has the place of another value");

/** Watches the evaluations of one expression. */
export class TextMismatches {
  /** Describes the first mismatch since `begin`. */
  found: string | undefined;
  /** True if a comparison has met a mismatch, and has given a value all the same. */
  isSilent = false;
  #readsValues = false;
  /** The literals of the expression, as JSON. */
  readonly #literals = new Set<string>();

  /** The tree must have passed the check of its types. */
  constructor(root: ExpressionNode) {
    const nodes = [root];
    for (const node of nodes) nodes.push(...childrenOf(node));
    for (const node of nodes) this.#watch(node);
    for (const node of [root, ...nodes.flatMap(booleanOperands)]) {
      this.#watchBoolean(node);
    }
  }

  /** Starts an evaluation. With `readsValues`, a text such as "12" counts as the value that it spells. */
  begin(readsValues: boolean): void {
    this.found = undefined;
    this.isSilent = false;
    this.#readsValues = readsValues;
  }

  #watch(node: ExpressionNode): void {
    const { op } = node, operands = childrenOf(node);
    if (op === "value") {
      const { args } = node;
      this.#literals.add(typeof args === "string" ? `"${args}"` : `${args}`);
    } else if (op === "==" || op === "!=") this.#watchEquality(node, operands);
    else if (op === "in") this.#watchMembership(node, operands);
    else if (orders.has(op) || arithmetic.has(op) || op === "-_") {
      this.#watchOperator(node, operands);
      if (/[<>]/.test(op)) this.#watchOrder(node, operands);
    } else if (node.op === "call" && conversions.has(node.args[0])) {
      this.#watchConversion(node, operands[0]!);
    }
  }

  #watchEquality(node: ExpressionNode, sides: ExpressionNode[]): void {
    wrap(node, (handle) => (a, b, c, d) => {
      if (typeof a !== "string" && typeof b !== "string") {
        return handle(a, b, c, d);
      }
      if (typeof a === typeof b) return (a === b) === (node.op === "==");
      const at = typeof a === "string" ? 0 : 1;
      const [text, other] = at === 0 ? [a, b] : [b, a];
      const isEqual = this.#equals(text, other, sides[at]!, sides[1 - at]!);
      return isEqual === (node.op === "==");
    });
  }

  /** A list with texts and other values is meant for both. */
  #watchMembership(node: ExpressionNode, sides: ExpressionNode[]): void {
    const [left, right] = sides as [ExpressionNode, ExpressionNode];
    wrap(node, (handle) => (value, list, c, d) => {
      const isText = typeof value === "string";
      const isMeant = !Array.isArray(list) ||
        list.some((each) =>
          (typeof each === "string") === isText && each !== null
        );
      if (isMeant) return handle(value, list, c, d);
      const items = right.op === "list" ? right.args : [];
      return list.some((each, at) =>
        isText
          ? this.#equals(value, each, left, items[at] ?? right)
          : each !== null &&
              this.#equals(each, value, items[at] ?? right, left) ||
            each === value
      );
    });
  }

  /** Compares a text with another value. `x == "n/a"` and `x == 1 || x == "1"` are meant for mixed values. */
  #equals(
    text: string,
    other: unknown,
    textNode: ExpressionNode,
    otherNode: ExpressionNode,
  ): boolean {
    const kind = kindOf(other);
    if (kind === undefined) return false;
    const isMeant = textNode.op === "value"
      ? valueOf(text, kind) === undefined || this.#literals.has(text)
      : otherNode.op === "value" && this.#literals.has(`"${other}"`);
    if (isMeant) return false;
    this.isSilent = true;
    this.found ??= reasonOf(kind, textNode, otherNode);
    return this.#readsValues &&
      Number(valueOf(text, kind)) === Number(other?.valueOf());
  }

  #watchOperator(node: ExpressionNode, sides: ExpressionNode[]): void {
    const needs = orders.has(node.op) ? undefined : "number";
    const operand = (value: unknown, other: unknown, at: number): unknown => {
      const kind = typeof value === "string" && (kindOf(other) ?? needs);
      return kind ? this.#use(value, kind, sides[at]!, sides[1 - at]) : value;
    };
    wrap(
      node,
      (handle) => (a, b, c, d) =>
        typeof a === "string" || typeof b === "string"
          ? handle(operand(a, b, 0), operand(b, a, 1), c, d)
          : handle(a, b, c, d),
    );
  }

  /** Two cells compare as texts, so "9" is above "10". A literal in quotes asks for that order. */
  #watchOrder(node: ExpressionNode, sides: ExpressionNode[]): void {
    if (!sides.every(isCell)) return;
    wrap(node, (handle) => (a, b, c, d) => {
      const byTexts = handle(a, b, c, d);
      if (typeof a !== "string" || typeof b !== "string") return byTexts;
      const x = valueOf(a, "number"), y = valueOf(b, "number");
      if (x === undefined || y === undefined) return byTexts;
      const byNumbers = handle(x, y, c, d);
      // Long ids can differ in digits that a double lacks.
      if (byNumbers === byTexts || x === y && a.length > 15) return byTexts;
      this.isSilent = true;
      this.found ??= reasonOf("number", sides[0]!);
      return this.#readsValues ? byNumbers : byTexts;
    });
  }

  #watchBoolean(node: ExpressionNode): void {
    if (node.op !== "." && node.op !== "[]") return;
    wrap(node, (handle) => (a, b, c, d) => {
      const value = handle(a, b, c, d);
      return typeof value === "string"
        ? this.#use(value, "boolean", node)
        : value;
    });
  }

  /** `int("19.99")` fails too. A text without a digit is like a missing field. */
  #watchConversion(node: ExpressionNode, operand: ExpressionNode): void {
    wrap(node, (handle) => (values, b, c, d) => {
      try {
        return handle(values, b, c, d);
      } catch (error) {
        const [text] = values;
        if (typeof text !== "string" || !/\d/.test(text)) throw error;
        this.found ??= `${sourceOf(operand)} is text that ${
          sourceOf(node).split("(")[0]
        }() cannot read. Use double() for a fraction, or give the column a type with "types" at the source`;
        if (this.#readsValues) return valueOf(text, "number");
        throw error;
      }
    });
  }

  /** Returns the value that takes the place of a text, or throws. */
  #use(
    text: string,
    kind: Kind,
    node: ExpressionNode,
    other?: ExpressionNode,
  ): unknown {
    this.found ??= reasonOf(kind, node, other);
    const value = this.#readsValues ? valueOf(text, kind) : undefined;
    if (value === undefined) throw mismatched;
    return value;
  }
}

/** True for a field of the payload. Its type is not known before. */
function isCell(node: ExpressionNode): boolean {
  return (node.op === "." || node.op === "[]") &&
    /^record\.(payload|json)/.test(sourceOf(node));
}

function booleanOperands(node: ExpressionNode): readonly ExpressionNode[] {
  if (["&&", "||", "!_"].includes(node.op)) return childrenOf(node);
  if (node.op === "?:") return [node.args[0]];
  const isTest = node.op === "rcall" && loopNames.has(node.args[0]) &&
    node.args[0] !== "map";
  return isTest ? node.args[2].slice(1) : [];
}

function kindOf(value: unknown): Kind | undefined {
  if (value instanceof Date) return "time";
  // A uint is an object around a bigint.
  const type = typeof value?.valueOf();
  if (type === "number" || type === "bigint") return "number";
  return type === "boolean" ? "boolean" : undefined;
}

/** Undefined if the text spells no such value. */
function valueOf(text: string, kind: Kind): unknown {
  if (kind === "boolean") {
    return /^(true|false)$/i.test(text) ? /^t/i.test(text) : undefined;
  }
  const value = kind === "time" ? new Date(text) : Number(text);
  return text.trim() === "" || Number.isNaN(Number(value)) ? undefined : value;
}

const converters = { number: "double", boolean: "bool", time: "timestamp" };

/** It has no value of a record, so all records of a file have the same reason. */
function reasonOf(
  kind: Kind,
  text: ExpressionNode,
  other?: ExpressionNode,
): string {
  const name = sourceOf(text), converted = `${converters[kind]}(${name})`;
  if (other && (text.op === "value" || text.op === "list")) {
    const value = sourceOf(other);
    return `${value} is a ${kind}, not text. Write ${name} without quotes, or compare it with string(${value})`;
  }
  const wayOut = kind === "time" || name.startsWith("record.metadata")
    ? `Write ${converted}`
    : `Cells of CSV are text unless the source has "types": add "types: infer" or a type for this column, or write ${converted}`;
  return `${name} is text, not a ${kind}. ${wayOut}`;
}
