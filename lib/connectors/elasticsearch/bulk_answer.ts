/** Reads the answer to a `_bulk` request. Stored documents are settled, and only the others come again. */
import { Code, type ConveyorError } from "../../base/errors.ts";
import type { Failure } from "../shared/contract/contract.ts";
import {
  type Answer,
  answerError,
  bulkCode,
  codeOfStatus,
  textOf,
} from "../shared/http/http_answer.ts";
import { unknownFault } from "../shared/sink/unknown_fault.ts";
import { failureAt } from "../shared/sink/write_encoded.ts";

export type Action = "create" | "index" | "delete";

interface ItemError {
  readonly type: string;
  readonly reason: string;
  readonly caused_by?: ItemError;
}

export interface Item {
  readonly _index?: string;
  readonly _id?: string;
  readonly _version?: number;
  readonly _seq_no?: number;
  readonly status: number;
  readonly error?: ItemError;
  /** "noop" if an ingest pipeline has dropped the document. */
  readonly result?: string;
  /** "used" if the document is not indexed, although its status is 201. */
  readonly failure_store?: string;
}

/** The fields of an answer that say what became of each document, for `filter_path`. */
export const itemFields: string = "error," +
  ["status", "error", "result", "failure_store"].map((name) =>
    `items.*.${name}`
  );

/** A record that is settled, although the index lacks its document. */
export type Unindexed = "other id" | "dropped" | "failure store";

/** What a request has asked for record `i`. */
export interface BulkRequest {
  /** The records of the request. */
  readonly indexes: readonly number[];
  readonly failureStore: "dead_letter" | "warn";
  actionOf(i: number): Action;
  idOf(i: number): string;
  /** True if the record must come again without its id. */
  hadNeedlessId(i: number): boolean;
  /** True if another writer has always been quicker with a version. `at` is the place in the request. */
  isOutrun(at: number): boolean;
  onUnindexed(kind: Unindexed, reason?: string): void;
}

/** Throws if the server has stored and refused no record. */
export function bulkFailures(
  answer: Answer,
  items: readonly Item[],
  request: BulkRequest,
): readonly Failure[] {
  const { indexes, idOf, onUnindexed } = request;
  const failures: Failure[] = [];
  const retriedIds = new Set<string>();
  let cause: ConveyorError | undefined;
  let refused = 0;
  items.forEach((item, at) => {
    const i = indexes[at]!, action = request.actionOf(i);
    const isKept = item.failure_store === "used";
    if ((isKept || item.error) && request.hadNeedlessId(i)) {
      return void failures.push(failureAt(i));
    }
    const error = isKept && request.failureStore === "dead_letter"
      ? failureStoreError(answer, item)
      : request.isOutrun(at)
      ? outrunError(answer, item)
      : errorOf(item, action, answer);
    if (error === undefined) {
      const reason = action === "create" && item.error?.reason;
      if (isKept) onUnindexed("failure store");
      else if (item.result === "noop") onUnindexed("dropped");
      else if (reason && !reason.includes(`[${idOf(i)}]`)) {
        onUnindexed("other id", reason);
      }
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

function failureStoreError(answer: Answer, { status }: Item): ConveyorError {
  return answerError(
    { ...answer, status },
    Code.InvalidArgument,
    'the document is not indexed, but is in the failure store of the data stream. Search "NAME::failures" for the reason',
  );
}

function outrunError(answer: Answer, { status, error }: Item): ConveyorError {
  return answerError({ ...answer, status }, Code.Unavailable, wordsOf(error!));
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
  /^(index_closed|invalid_index_name|routing_missing|validation)_exception|^illegal_argument_exception: (pipeline with id|no write index|only write ops|Validation Failed)/;
/** The words of an index that makes its own ids. */
export const aboutGivenId = /_id must be unset|Document ID is not supported/;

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
  if (aboutGivenId.test(words)) {
    return answerError(
      { ...answer, status },
      unknownFault,
      `the index makes its own ids, so remove "id": ${words}`,
    );
  }
  // The processor "fail" of an ingest pipeline refuses a document with status 500.
  if (error?.type === "fail_processor_exception") {
    return answerError({ ...answer, status }, Code.InvalidArgument, words);
  }
  const code = aboutIndex.test(words) ? unknownFault : codeOfStatus(status);
  return answerError({ ...answer, status }, code, words);
}

export function wordsOf({ type, reason, caused_by: cause }: ItemError): string {
  return `${type}: ${reason}${cause ? `; ${wordsOf(cause)}` : ""}`;
}
