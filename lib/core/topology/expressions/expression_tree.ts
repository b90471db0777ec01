/**
 * Inspects the tree of an expression before it runs: the fields that it reads, the depth of its
 * loops, and whether its regular expressions are valid. Also renames the calls of replaced
 * functions, and encodes byte literals as UTF-8.
 */
import { quote } from "../../../base/errors.ts";
import {
  environment,
  type ExpressionNode,
  functionNames,
  loopNames,
  replacedNames,
} from "./expression_environment.ts";
import { replacedPrefix } from "./expression_library.ts";
import { type RecordField, recordFields } from "./expression_record.ts";
import { timeLiteralFault } from "./expression_times.ts";
import { compileRegex } from "./regex.ts";

/** The result of an inspection. */
export interface ExpressionTree {
  readonly reads: ReadonlySet<RecordField>;
  /** The metadata keys that it reads by name. */
  readonly metadataKeys: ReadonlySet<string>;
  /** Depth of nested loops. */
  readonly loops: number;
  /** An integer literal outside the range of int, if any. */
  readonly hugeInteger: bigint | undefined;
  /** The reason why the literal of a time, a duration or a zone is invalid, if any. */
  readonly timeFault: string | undefined;
  /** The reason why the expression is invalid, if any. */
  readonly fault: string | undefined;
}

/** Inspects the tree under `root`. */
export function inspectExpression(root: ExpressionNode): ExpressionTree {
  const reads = new Set<RecordField>();
  const metadataKeys = new Set<string>();
  let loops = 0;
  let fault: string | undefined;
  let timeFault: string | undefined;
  let hugeInteger: bigint | undefined;
  const variables: unknown[] = [];
  const visit = (node: ExpressionNode, depth: number): void => {
    loops = Math.max(loops, depth);
    if (node.op === "call" || node.op === "rcall") {
      timeFault ??= checkTime(node);
      fault ??= checkCall(node);
      if (node.op === "rcall" && loopNames.has(node.args[0])) {
        visit(node.args[1], depth);
        variables.push(node.args[2][0]?.args);
        for (const arg of node.args[2]) visit(arg, depth + 1);
        variables.pop();
        return;
      }
    }
    if (
      node.op === "id" && node.args === "google" &&
      !variables.includes("google")
    ) {
      Object.assign(node, { args: replacedPrefix + node.args });
    }
    if (node.op === "value" && node.args instanceof Uint8Array) {
      Object.assign(node, { args: utf8Literal(node, node.args) });
    }
    // The sign is not part of the literal, and -2^63 is a valid int.
    if (typeof node.args === "bigint" && node.args > 2n ** 63n) {
      hugeInteger = node.args;
    }
    const key = metadataKeyOf(node);
    if (key !== undefined) metadataKeys.add(key);
    const field = fieldOf(node);
    if (field !== undefined) reads.add(field);
    else if (node.op === "id" && node.args === "record") {
      for (const each of Object.keys(recordFields)) {
        // A condition that reads `json` needs newer routers.
        if (each !== "json" || /\.\s*json\b/.test(node.input)) {
          reads.add(each as RecordField);
        }
      }
    } else for (const child of childrenOf(node)) visit(child, depth);
  };
  visit(root, 0);
  if (reads.has("json")) reads.add("payload");
  return { reads, metadataKeys, loops, hugeInteger, timeFault, fault };
}

/** Encodes a byte literal as UTF-8. The library takes only the lower byte of each character. */
function utf8Literal(
  { input, start, end }: ExpressionNode,
  bytes: Uint8Array,
): Uint8Array {
  const literal = input.slice(start, end);
  const escaped = literal.replace(
    /\P{ASCII}+/gu,
    (text) =>
      Array.from(
        new TextEncoder().encode(text),
        (byte) => `\\x${byte.toString(16)}`,
      ).join(""),
  );
  if (escaped === literal) return bytes;
  return environment.parse(escaped).ast.args as Uint8Array;
}

function checkTime(
  node: ExpressionNode & { op: "call" | "rcall" },
): string | undefined {
  const [first] = node.op === "call" ? node.args[1] : node.args[2];
  const literal = first && textOf(first);
  if (literal === undefined) return undefined;
  return timeLiteralFault(node.args[0], literal);
}

/** The reason why a call is invalid, if any. */
function checkCall(
  node: ExpressionNode & { op: "call" | "rcall" },
): string | undefined {
  const [name] = node.args;
  const args = node.op === "call" ? node.args[1] : node.args[2];
  if (!functionNames.has(name)) return `there is no function "${name}"`;
  if (replacedNames.has(name)) node.args[0] = replacedPrefix + name;
  if (name !== "matches") return undefined;
  const pattern = args.at(-1);
  if (pattern?.op !== "value" || typeof pattern.args !== "string") {
    return undefined;
  }
  const result = compileRegex(pattern.args);
  return result.kind === "compiled"
    ? undefined
    : `its regular expression is not RE2: ${result.reason}`;
}

/** The field of the record, if the node only reads a field. */
function fieldOf(node: ExpressionNode): RecordField | undefined {
  if (node.op !== ".") return undefined;
  const [of, name] = node.args;
  const known = of.op === "id" && of.args === "record" &&
    Object.hasOwn(recordFields, name);
  return known ? name as RecordField : undefined;
}

/** The metadata key that the node reads, if the key is a literal. */
function metadataKeyOf(node: ExpressionNode): string | undefined {
  switch (node.op) {
    case ".":
      return fieldOf(node.args[0]) === "metadata" ? node.args[1] : undefined;
    case "[]":
      return fieldOf(node.args[0]) === "metadata"
        ? textOf(node.args[1])
        : undefined;
    case "in":
      return fieldOf(node.args[1]) === "metadata"
        ? textOf(node.args[0])
        : undefined;
    default:
      return undefined;
  }
}

/** The value of a string literal. */
function textOf({ op, args }: ExpressionNode): string | undefined {
  return op === "value" && typeof args === "string" ? args : undefined;
}

/** The operands of a node. They can be in nested lists. */
export function childrenOf(node: ExpressionNode): ExpressionNode[] {
  const found: ExpressionNode[] = [];
  const collect = (part: unknown): void => {
    if (Array.isArray(part)) part.forEach(collect);
    else if (typeof part === "object" && part !== null && "op" in part) {
      found.push(part as ExpressionNode);
    }
  };
  collect(node.args);
  return found;
}

/** The text of a node, for a message. */
export function sourceOf({ input, start, end }: ExpressionNode): string {
  return quote(input.slice(start, end)).slice(1, -1).replaceAll('\\"', "'");
}
