/**
 * Expressions in CEL over one record. They are compiled and type-checked once. The cost of an
 * expression is limited before it runs: its size and nesting, the functions that it can call, and
 * the number of values in its loops. Evaluating an expression never throws.
 */
import { messageOf, quote } from "../../../base/errors.ts";
import {
  expressionCharsMax,
  expressionLoopsMax,
  loopValuesMax,
  nestedLoopValuesMax,
  payloadValuesMax,
} from "../../limits.ts";
import { environment } from "./expression_environment.ts";
import { replacedPrefix } from "./expression_library.ts";
import type { ExpressionRecord, RecordField } from "./expression_record.ts";
import { installSteps, missing } from "./expression_steps.ts";
import { inspectExpression } from "./expression_tree.ts";
import { watchTexts } from "./text_mismatch.ts";

/** An expression that failed on a value of a record, with its error. */
export interface ExpressionFailure {
  readonly source: string;
  readonly error: unknown;
}

/** A compiled expression. */
export interface Expression {
  /** The fields of the record that it may read. */
  readonly reads: ReadonlySet<RecordField>;
  /** The metadata keys that it reads by name. */
  readonly metadataKeys: ReadonlySet<string>;
  /** An integer literal outside the range of int, if any. No value equals it. */
  readonly hugeInteger: bigint | undefined;
  /** The reason why the literal of a time, a duration or a zone is invalid, if any. */
  readonly timeFault: string | undefined;
  /** The depth of its nested loops. */
  readonly loops: number;
  /** Undefined if the expression has no value only because a field is missing or null. */
  readonly test: (
    record: ExpressionRecord,
  ) => boolean | undefined | ExpressionFailure;
}

/** The expression, or the reason why it is invalid. */
export type ExpressionResult =
  | { readonly kind: "compiled"; readonly expression: Expression }
  | { readonly kind: "refused"; readonly reason: string };

/** Compiles an expression. Its type must be bool or dynamic. */
export function compileExpression(source: string): ExpressionResult {
  if (source.length > expressionCharsMax) {
    return refused(`it has more than ${expressionCharsMax} characters`);
  }
  try {
    return compile(source);
  } catch (error) {
    return refused(reasonOf(error));
  }
}

function compile(source: string): ExpressionResult {
  const program = environment.parse(source);
  const tree = inspectExpression(program.ast);
  if (tree.fault !== undefined) return refused(tree.fault);
  if (tree.loops > expressionLoopsMax) {
    return refused(`its loops are nested more than ${expressionLoopsMax} deep`);
  }
  const { valid, type, error } = program.check();
  if (!valid) return refused(reasonOf(error));
  if (type !== "bool" && type !== "dyn") {
    return refused(`it is of type ${type}, not bool`);
  }
  const valuesMax = [
    payloadValuesMax,
    loopValuesMax,
    nestedLoopValuesMax,
  ][tree.loops]!;
  installSteps(program.ast);
  watchTexts(program.ast);
  const test: Expression["test"] = (record) => {
    record.valuesMax = valuesMax;
    let value: unknown;
    try {
      value = program(record.variables);
    } catch (thrown) {
      value = thrown;
    }
    if (typeof value === "boolean") return value;
    return value === missing ? undefined : { source, error: value };
  };
  const { reads, metadataKeys, hugeInteger, timeFault, loops } = tree;
  return {
    kind: "compiled",
    expression: {
      reads,
      metadataKeys,
      hugeInteger,
      timeFault,
      loops,
      test,
    },
  };
}

/** Describes why an expression failed on a record. */
export function failureText({ source, error }: ExpressionFailure): string {
  return `${quote(source)} failed: ${reasonOf(error)}`;
}

function refused(reason: string): ExpressionResult {
  return { kind: "refused", reason };
}

/**
 * The message of the library, with the position in the expression. The library's own text has
 * several lines, with a drawing.
 */
function reasonOf(error: unknown): string {
  const { summary, range } = error as {
    summary?: string;
    range?: { start: number };
  };
  if (summary === undefined) return messageOf(error);
  const at = range === undefined ? "" : ` at character ${range.start + 1}`;
  // Explains the most common mistake: partition and sequence are uint, but 3 is an int.
  const hint = /\buint\b.*\bint\b|\bint\b.*\buint\b/.test(summary)
    ? " (3u is a uint, 3 an int)"
    : "";
  return summary.replaceAll(replacedPrefix, "") + at + hint;
}
