/** Writes each batch with one `_bulk` request. Each document has an id, so a repeat adds nothing. */
import { Buffer } from "node:buffer";
import { textIn } from "../../../../proto/text_cache.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { warningOnce } from "../../../base/log.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import { fieldText, type RecordField } from "../../../data/field.ts";
import { JsonParts } from "../../../data/json_scan.ts";
import { isTombstone } from "../../../data/tombstone.ts";
import { mediaTypes } from "../../../formats/format.ts";
import { objectLine, scanObject } from "../../../formats/row_writer.ts";
import type { SinkDriver } from "../../contract.ts";
import { digest } from "../../digest.ts";
import {
  answerError,
  blamelessCode,
  refuseWebPage,
  textOf,
} from "../../http/http_answer.ts";
import { HttpClient, urlBelow } from "../../http/http_client.ts";
import { namesFor } from "../../names/record_names.ts";
import { isRecordTime } from "../../names/record_values.ts";
import { filledIn, templateOf } from "../../names/template.ts";
import { type Encode, writeEncoded } from "../../sink/write_encoded.ts";
import { deletedKey } from "../../sql/tombstones.ts";
import { type Action, bulkFailures, itemsOf } from "./bulk_answer.ts";
import type { ElasticsearchOptions } from "./definition.ts";
import { indexNaming } from "./index_names.ts";
import { documentIdBytesMax } from "./limits.ts";

export const driver: SinkDriver<ElasticsearchOptions> = {
  async check(options) {
    using client = new HttpClient(options, options.compression);
    const { url, index } = options;
    const name = encodeURIComponent(filledIn(index, () => "*"));
    const answer = await client.send(
      urlBelow(url, `${name}/_settings/index.uuid`),
    );
    if (refuseWebPage(answer, "url").ok) return [];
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
  open(options, { log }) {
    const { id, pipeline } = options;
    const onConflict = options.on_conflict ?? (id ? "replace" : "nothing");
    const action = onConflict === "replace" ? "index" : "create";
    const client = new HttpClient(options, options.compression);
    const url = urlBelow(options.url, "_bulk");
    const answered = "error,items.*.status,items.*.error";
    url.searchParams.set("filter_path", `${answered},items.*._index`);
    let isFirst = true;
    if (pipeline !== undefined) url.searchParams.set("pipeline", pipeline);
    const encode = documentEncoder(options, action);
    const warn = warningOnce(log);
    const onOtherId = (reason: string): void =>
      warn(
        "Document not stored: the server gave it another id, which exists. If it is no repeat, check the ingest pipeline",
        { reason },
      );
    return {
      write: (batch, call) =>
        writeEncoded(batch, encode, async ({ bytes, indexes }) => {
          const answer = await client.send(url, {
            method: "POST",
            headers: { "content-type": mediaTypes.jsonl },
            body: bytes,
            ...call,
          });
          const failures = bulkFailures(
            answer,
            indexes,
            (i) => deletes(options, batch, i) ? "delete" : action,
            (i) => idOf(batch, i, options),
            onOtherId,
          );
          if (!isFirst || failures.length > 0) return failures;
          isFirst = false;
          url.searchParams.set("filter_path", answered);
          const [{ _index: stored } = {}] = itemsOf(answer, indexes.length);
          const warning = repeatWarning(options, batch, indexes[0]!, stored);
          if (warning) log.warn(warning, { index: options.index, stored });
          return failures;
        }),
      close: () => client.close(),
    };
  },
};

/** An id is unique only in one index. `stored` is the index that has record `i`. */
function repeatWarning(
  { index }: ElasticsearchOptions,
  batch: BatchView,
  i: number,
  stored: string | undefined,
): string | undefined {
  if (
    stored !== undefined && stored !== namesFor(index, indexNaming)(batch, i)
  ) {
    return "A repeated record can be in two indexes, if a rollover comes before the repeat. Drop repeats by _id in queries, or name the index with {{date}}";
  }
  return templateOf(index).names.some(isRecordTime) &&
      batch.eventTime(i) === undefined
    ? "A repeated record can be in two indexes, because its time of ingestion names the index. Give the records an event time"
    : undefined;
}

function deletes(
  { tombstones }: ElasticsearchOptions,
  batch: BatchView,
  i: number,
): boolean {
  return tombstones === "delete" && isTombstone(batch, i);
}

/** Writes two lines for each record: the action and the document. A delete has no document. */
function documentEncoder(
  options: ElasticsearchOptions,
  action: Action,
): Encode {
  const { index, id } = options, indexOf = namesFor(index, indexNaming);
  const start = `{"${action}":{"_index":`;
  const document = id?.jsonPath?.join(".") === "_id"
    ? lineWithoutId()
    : objectLine;
  return (batch, i, out) => {
    const isDelete = deletes(options, batch, i);
    // A payload that is no document has no id either, and its own fault says more.
    if (id && !isDelete) scanObject(batch, i);
    out.text(isDelete ? '{"delete":{"_index":' : start);
    out.text(JSON.stringify(indexOf(batch, i))).text(',"_id":');
    out.text(JSON.stringify(idOf(batch, i, options))).text("}}\n");
    if (!isDelete) document(batch, i, out);
  };
}

/** The server refuses a document with the field `_id`. The other fields keep their bytes. */
function lineWithoutId(): Encode {
  const members = new JsonParts();
  return (batch, i, out) => {
    scanObject(batch, i, members);
    const kept: string[] = [];
    for (let at = 0; at < members.count; at++) {
      const member = textIn(
        batch.bytes,
        members.nameStarts[at]! - 1,
        members.valueEnds[at]!,
      );
      if (!member.startsWith('"_id"')) kept.push(member);
    }
    out.text(`{${kept.join().replace(/[\r\n]/g, "")}}\n`);
  };
}

/** The server refuses a whole request for one bad id, so the sink checks each. */
function idOf(
  batch: BatchView,
  i: number,
  options: ElasticsearchOptions,
): string {
  const { id: field } = options;
  if (field === undefined) return digest([batch.idempotencyKey(i)]);
  const id = fieldText(
    deletes(options, batch, i) ? deletedId(batch, i, field) : field(batch, i),
  );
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

function deletedId(batch: BatchView, i: number, field: RecordField): unknown {
  const { jsonPath } = field, name = jsonPath?.at(-1) ?? "id";
  return deletedKey(batch, i, [{ name, field, jsonPath, isText: true }])[0];
}
