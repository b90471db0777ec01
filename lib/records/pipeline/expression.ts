/**
 * Expressions in CEL over one record. They are compiled and type-checked once. The cost of an
 * expression is limited before it runs: its size and nesting, the functions that it can call, and
 * the number of values in its loops. Evaluating an expression never throws.
 */
import { messageOf, quote } from "../../base/errors.ts";
import {
  expressionCharsMax,
  expressionLoopsMax,
  loopValuesMax,
  nestedLoopValuesMax,
  payloadValuesMax,
} from "../limits.ts";
import { EmptyTexts } from "./empty_texts.ts";
import { environment, replacedPrefix } from "./expression_environment.ts";
import {
  ExpressionExcess,
  type ExpressionFailure,
  type ExpressionRecord,
  type RecordField,
} from "./expression_record.ts";
import { installSteps } from "./expression_steps.ts";
import { inspectExpression } from "./expression_tree.ts";
import { TextMismatches } from "./text_mismatch.ts";

/** A compiled expression. */
export interface Expression {
  /** The fields of the record that it may read. */
  readonly reads: ReadonlySet<RecordField>;
  /** The metadata keys that it reads by name. */
  readonly metadataKeys: ReadonlySet<string>;
  /** An integer literal outside the range of int, if any. No value equals it. */
  readonly hugeInteger: bigint | undefined;
  /** The depth of its nested loops. */
  readonly loops: number;
  /**
   * The value of the expression. Undefined if it fails on this record, or if its value is not a
   * boolean. The record learns of each failure, and of each equality of a text and another value.
   */
  readonly test: (record: ExpressionRecord) => boolean | undefined;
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
  const texts = new TextMismatches(program.ast);
  const empties = new EmptyTexts(program.ast);
  const noteEmptyText = (record: ExpressionRecord): void => {
    if (record.readsValues || record.emptyAsZero !== undefined) return;
    const { excess } = record;
    if (empties.needsZero(() => program(record.variables))) {
      record.emptyAsZero = empties.found;
    }
    record.excess = excess;
  };
  const test = (record: ExpressionRecord): boolean | undefined => {
    record.valuesMax = valuesMax;
    record.excess = undefined;
    texts.begin(record.readsValues);
    empties.begin();
    let value: unknown;
    try {
      value = program(record.variables);
      if (typeof value === "boolean" && !texts.isSilent) {
        if (empties.found !== undefined) noteEmptyText(record);
        return value;
      }
    } catch (thrown) {
      value = thrown;
    }
    const error = value instanceof Error ? value : notBoolean;
    if (error !== notBoolean) {
      // Of two errors in `a || b`, the library throws only one. So the record notes its own bounds.
      if (error instanceof ExpressionExcess) record.excess = error;
      if (record.excess) {
        record.undecided = { source, error: record.excess };
        return undefined;
      }
    }
    record.failed({ source, error: texts.found ?? error }, !!texts.found);
    return typeof value === "boolean" ? value : undefined;
  };
  const { reads, metadataKeys, hugeInteger, loops } = tree;
  return {
    kind: "compiled",
    expression: { reads, metadataKeys, hugeInteger, loops, test },
  };
}

const notBoolean = new Error("its value is neither true nor false");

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
    : summary.includes("dyn<null>")
    ? " (a field is null)"
    : "";
  return summary.replaceAll(replacedPrefix, "") + at + hint;
}
