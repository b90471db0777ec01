/** Reads the answer to a `_bulk` request. Stored documents are settled, and only the others come again. */
import { Code, type ConveyorError } from "../../../base/errors.ts";
import type { Failure } from "../../contract.ts";
import {
  type Answer,
  answerError,
  bulkCode,
  codeOfStatus,
  textOf,
} from "../../http/http_answer.ts";
import { unknownFault } from "../../sink/unknown_fault.ts";
import { failureAt } from "../../sink/write_encoded.ts";

export type Action = "create" | "index" | "delete";

interface ItemError {
  readonly type: string;
  readonly reason: string;
  readonly caused_by?: ItemError;
}

interface Item {
  readonly _index?: string;
  readonly _seq_no?: number;
  readonly status: number;
  readonly error?: ItemError;
}

/** `indexes` are the records of the request. Throws if the server has stored and refused none. */
export function bulkFailures(
  answer: Answer,
  indexes: readonly number[],
  actionOf: (i: number) => Action,
  idOf: (i: number) => string,
  onOtherId: (reason: string) => void,
): readonly Failure[] {
  const failures: Failure[] = [];
  const retriedIds = new Set<string>();
  let cause: ConveyorError | undefined;
  let refused = 0;
  itemsOf(answer, indexes.length).forEach((item, at) => {
    const i = indexes[at]!, action = actionOf(i);
    const error = errorOf(item, action, answer);
    if (error === undefined) {
      const reason = action === "create" && item.error?.reason;
      if (reason && !reason.includes(`[${idOf(i)}]`)) onOtherId(reason);
      // The retry of an older version would overwrite this document, so this one follows it again.
      if (retriedIds.size > 0 && retriedIds.has(idOf(i))) {
        failures.push(failureAt(i));
      }
    } else if (error.code === Code.InvalidArgument) {
      refused++;
      failures.push(failureAt(i, error));
    } else {
      if (action !== "create") retriedIds.add(idOf(i));
      if (cause?.code !== Code.Unavailable) cause = error;
      // A busy shard costs no attempt.
      const isSuspect = error.code === unknownFault;
      failures.push(failureAt(i, isSuspect ? error : undefined));
    }
  });
  if (cause && refused === 0 && failures.length === indexes.length) throw cause;
  return failures;
}

export function itemsOf(answer: Answer, count: number): readonly Item[] {
  try {
    const items: { [action: string]: Item }[] =
      JSON.parse(textOf(answer)).items;
    if (items.length === count) {
      return items.map((item) => Object.values(item)[0]!);
    }
  } catch {
    // The answer is an error, or the page of a proxy.
  }
  throw answerError(answer, bulkCode(answer.status));
}

/** Errors with status 400 that any document of the same index would get. */
const aboutIndex =
  /^(index_closed|invalid_index_name|validation)_exception|^illegal_argument_exception: (pipeline with id|no write index|only write ops|Validation Failed)/;

function errorOf(
  { status, error }: Item,
  action: Action,
  answer: Answer,
): ConveyorError | undefined {
  if (status < 300) return undefined;
  // The document or its index is already gone.
  if (status === 404 && action === "delete") return undefined;
  const words = error ? wordsOf(error) : "";
  if (status === 409) {
    // Another conflict, as with a writer of the same document, can pass at a retry.
    const isRepeat = action === "create" &&
      (!error || /already exists/.test(words));
    return isRepeat
      ? undefined
      : answerError({ ...answer, status }, unknownFault, words);
  }
  const code = aboutIndex.test(words) ? unknownFault : codeOfStatus(status);
  return answerError({ ...answer, status }, code, words);
}

export function wordsOf({ type, reason, caused_by: cause }: ItemError): string {
  return `${type}: ${reason}${cause ? `; ${wordsOf(cause)}` : ""}`;
}
