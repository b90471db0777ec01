/** Writes each batch with one `_bulk` request. Each document has an id, so a repeat adds nothing. */
import { Buffer } from "node:buffer";
import type { Record } from "../../../../proto/messages/common.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { SinkDriver } from "../../record_contract.ts";
import { documentIdBytesMax } from "../../limits.ts";
import { nameFor, timePlaceholder } from "../../parts/dated_name.ts";
import { digest } from "../../parts/digest.ts";
import { mediaTypes } from "../../../formats/format.ts";
import { joinRows, jsonLine, payloadObject } from "../format/row_writer.ts";
import {
  type Answer,
  answerError,
  blamelessCode,
  codeOfStatus,
  textOf,
} from "../../parts/http_answer.ts";
import { HttpClient, urlBelow } from "../../parts/http_client.ts";
import { fieldText, type RecordField } from "../record_field.ts";
import { deadlineOf } from "../sink_requests.ts";
import { asRefusal, writeEncoded } from "../write_encoded.ts";
import type { ElasticsearchOptions } from "./definition.ts";

type Action = "create" | "index";

interface Failure {
  readonly type: string;
  readonly reason: string;
  readonly caused_by?: Failure;
}

interface Item {
  readonly status: number;
  readonly error?: Failure;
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
    const { index, id, pipeline } = options;
    const onConflict = options.on_conflict ?? (id ? "replace" : "nothing");
    const action = onConflict === "replace" ? "index" : "create";
    const client = new HttpClient(options);
    const url = urlBelow(options.url, "_bulk");
    url.searchParams.set("filter_path", "error,items.*.status,items.*.error");
    if (pipeline !== undefined) url.searchParams.set("pipeline", pipeline);
    const linesOf = (record: Record): Uint8Array[] => {
      payloadObject(record);
      const target = { _index: nameFor(index, record), _id: idOf(record, id) };
      return [
        Buffer.from(JSON.stringify({ [action]: target })),
        jsonLine(record),
      ];
    };
    return {
      writeBatch: (records, context) =>
        writeEncoded(records, linesOf, async (documents) => {
          const answer = await client.send(url, {
            method: "POST",
            headers: { "content-type": mediaTypes.jsonl },
            body: joinRows(documents.flat()),
            ...deadlineOf(context),
          });
          return itemsOf(answer, documents.length).map((item) =>
            resultOf(item, action, answer)
          );
        }),
      close: () => client.close(),
    };
  },
};

/** The server refuses a whole request for one bad id, so the sink checks each. */
function idOf(record: Record, field: RecordField | undefined): string {
  if (field === undefined) return digest([record.id!.idempotencyKey]);
  const id = fieldText(field(record));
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

function wordsOf({ type, reason, caused_by: cause }: Failure): string {
  return `${type}: ${reason}${cause ? `; ${wordsOf(cause)}` : ""}`;
}
