/** Writes each batch with one `_bulk` request. Each document has an id, so a repeat adds nothing. */
import { Buffer } from "node:buffer";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import { fieldText, type RecordField } from "../../../data/field.ts";
import { mediaTypes } from "../../../formats/format.ts";
import { objectLine, scanObject } from "../../../formats/row_writer.ts";
import type { SinkDriver } from "../../contract.ts";
import { documentIdBytesMax } from "../../limits.ts";
import { namesFor, timePlaceholder } from "../../parts/dated_name.ts";
import { digest } from "../../parts/digest.ts";
import {
  type Answer,
  answerError,
  blamelessCode,
  codeOfStatus,
  textOf,
} from "../../parts/http_answer.ts";
import { HttpClient, urlBelow } from "../../parts/http_client.ts";
import {
  asRefusal,
  type Encode,
  failureAt,
  writeEncoded,
} from "../../parts/write_encoded.ts";
import type { ElasticsearchOptions } from "./definition.ts";

type Action = "create" | "index";

interface ItemError {
  readonly type: string;
  readonly reason: string;
  readonly caused_by?: ItemError;
}

interface Item {
  readonly status: number;
  readonly error?: ItemError;
}

export const driver: SinkDriver<ElasticsearchOptions> = {
  async check(options) {
    using client = new HttpClient(options);
    const { url, index } = options;
    const name = encodeURIComponent(index.replace(timePlaceholder, "*"));
    const answer = await client.send(
      urlBelow(url, `${name}/_settings/index.uuid`),
    );
    if (answer.ok) return [];
    if (textOf(answer).includes("index_not_found_exception")) {
      return [
        `The index "${index}" does not exist: the server creates it if its settings allow that`,
      ];
    }
    const error = answerError(answer, blamelessCode(answer.status));
    // The user may have the right to write and no other.
    if (answer.status !== 403) throw error;
    return [`Cannot check the index "${index}": ${error.message}`];
  },
  open(options) {
    const { id, pipeline } = options;
    const onConflict = options.on_conflict ?? (id ? "replace" : "nothing");
    const action = onConflict === "replace" ? "index" : "create";
    const client = new HttpClient(options);
    const url = urlBelow(options.url, "_bulk");
    url.searchParams.set("filter_path", "error,items.*.status,items.*.error");
    if (pipeline !== undefined) url.searchParams.set("pipeline", pipeline);
    const encode = documentEncoder(options, action);
    return {
      write: (batch, call) =>
        writeEncoded(batch, encode, async ({ bytes, indexes }) => {
          const answer = await client.send(url, {
            method: "POST",
            headers: { "content-type": mediaTypes.jsonl },
            body: bytes,
            ...call,
          });
          return itemsOf(answer, indexes.length).flatMap((item, at) => {
            const refusal = resultOf(item, action, answer);
            return refusal ? failureAt(indexes[at]!, refusal) : [];
          });
        }),
      close: () => client.close(),
    };
  },
};

/** Writes two lines for each record: the action and the document. */
function documentEncoder(
  { index, id }: ElasticsearchOptions,
  action: Action,
): Encode {
  const indexOf = namesFor(index);
  const start = `{"${action}":{"_index":`;
  return (batch, i, out) => {
    // A payload that is no document has no id either, and its own fault says more.
    if (id) scanObject(batch, i);
    out.text(start).text(JSON.stringify(indexOf(batch, i)));
    out.text(',"_id":').text(JSON.stringify(idOf(batch, i, id))).text("}}\n");
    objectLine(batch, i, out);
  };
}

/** The server refuses a whole request for one bad id, so the sink checks each. */
function idOf(
  batch: BatchView,
  i: number,
  field: RecordField | undefined,
): string {
  if (field === undefined) return digest([batch.idempotencyKey(i)]);
  const id = fieldText(field(batch, i));
  if (id?.isWellFormed() && id && Buffer.byteLength(id) <= documentIdBytesMax) {
    return id;
  }
  throw new ConveyorError(
    Code.InvalidArgument,
    `The field in "id" must be a text of 1 to ${documentIdBytesMax} bytes, found ${
      quote(id)
    }`,
  );
}

function itemsOf(answer: Answer, count: number): readonly Item[] {
  try {
    const items: { [action: string]: Item }[] =
      JSON.parse(textOf(answer)).items;
    if (items.length === count) {
      return items.map((item) => Object.values(item)[0]!);
    }
  } catch {
    // The answer is an error, or the page of a proxy.
  }
  throw answerError(answer, blamelessCode(answer.status));
}

/** Errors with status 400 that any document would get. */
const aboutIndex =
  /^(index_closed|invalid_index_name|validation)_exception|^illegal_argument_exception: (pipeline with id|no write index|only write ops|Validation Failed)/;

/** Throws unless the document is at fault. The whole batch is repeated then, which keeps its order. */
function resultOf(
  { status, error }: Item,
  action: Action,
  answer: Answer,
): Error | undefined {
  if (status < 300 || status === 409 && action === "create") return undefined;
  const words = error ? wordsOf(error) : "";
  const code = aboutIndex.test(words)
    ? Code.FailedPrecondition
    : codeOfStatus(status);
  return asRefusal(answerError({ ...answer, status }, code, words));
}

function wordsOf({ type, reason, caused_by: cause }: ItemError): string {
  return `${type}: ${reason}${cause ? `; ${wordsOf(cause)}` : ""}`;
}
