/** The `where` of an operator: a condition that selects dead letters, or the records of a tail. */
import type { RecordView } from "../../../proto/record_view.ts";
import { invalidArgument } from "../../base/errors.ts";
import {
  compileExpression,
  type Expression,
  failureText,
} from "./expressions/expression.ts";
import { RecordReader } from "./record_reader.ts";

/** True or false, or the reason why the expression has failed on the record. */
export type Verdict = boolean | string;

export class RecordFilter {
  readonly #test: Expression["test"];
  readonly #reader: RecordReader;

  /** Throws InvalidArgument if a pipeline could not have `where` as a condition. */
  constructor(where: string) {
    const result = compileExpression(where);
    if (result.kind === "refused") throw invalid(where, result.reason);
    const { test, metadataKeys, hugeInteger, timeFault } = result.expression;
    if (timeFault !== undefined) throw invalid(where, timeFault);
    if (hugeInteger !== undefined) {
      throw invalid(where, `${hugeInteger} is no 64-bit integer`);
    }
    this.#test = test;
    this.#reader = new RecordReader([...metadataKeys]);
  }

  /** A record that lacks a field of the expression does not match. */
  test(view: RecordView, index: number): Verdict {
    const reader = this.#reader;
    reader.open(view);
    reader.seek(index);
    const result = this.#test(reader.expressionRecord) ?? false;
    reader.close();
    return typeof result === "boolean" ? result : failureText(result);
  }
}

function invalid(where: string, reason: string): Error {
  const rule = `must be a CEL expression over record: ${reason}`;
  return invalidArgument("where", rule, where);
}
