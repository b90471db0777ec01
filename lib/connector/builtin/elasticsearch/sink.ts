/** Writes each batch with one `_bulk` request. Each document has an id, so a repeat adds nothing. */
import { Buffer } from "node:buffer";
import { textIn } from "../../../../proto/text_cache.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import { fieldText, type RecordField } from "../../../data/field.ts";
import { JsonParts } from "../../../data/json_scan.ts";
import { mediaTypes } from "../../../formats/format.ts";
import { objectLine, scanObject } from "../../../formats/row_writer.ts";
import type { SinkDriver } from "../../contract.ts";
import { documentIdBytesMax } from "../../limits.ts";
import { namesFor, timePlaceholder } from "../../parts/dated_name.ts";
import { digest } from "../../parts/digest.ts";
import {
  answerError,
  blamelessCode,
  refuseWebPage,
  textOf,
} from "../../parts/http_answer.ts";
import { HttpClient, urlBelow } from "../../parts/http_client.ts";
import { type Encode, writeEncoded } from "../../parts/write_encoded.ts";
import { type Action, bulkFailures, itemsOf } from "./bulk_answer.ts";
import type { ElasticsearchOptions } from "./definition.ts";

export const driver: SinkDriver<ElasticsearchOptions> = {
  async check(options) {
    using client = new HttpClient(options, options.compression);
    const { url, index } = options;
    const name = encodeURIComponent(index.replace(timePlaceholder, "*"));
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
    let hasWarned = false;
    const onOtherId = (reason: string): void => {
      if (hasWarned) return;
      hasWarned = true;
      log.warn(
        "Document not stored: the server gave it another id, which exists. If it is no repeat, check the ingest pipeline",
        { reason },
      );
    };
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
            action,
            indexes,
            (i) => idOf(batch, i, id),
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
  if (stored !== undefined && stored !== namesFor(index)(batch, i)) {
    return "A repeated record can be in two indexes, if a rollover comes before the repeat. Drop repeats by _id in queries, or name the index with {{date}}";
  }
  return index.includes("{{") && batch.eventTime(i) === undefined
    ? "A repeated record can be in two indexes, because its time of ingestion names the index. Give the records an event time"
    : undefined;
}

/** Writes two lines for each record: the action and the document. */
function documentEncoder(
  { index, id }: ElasticsearchOptions,
  action: Action,
): Encode {
  const indexOf = namesFor(index);
  const start = `{"${action}":{"_index":`;
  const document = id?.jsonPath?.join(".") === "_id"
    ? lineWithoutId()
    : objectLine;
  return (batch, i, out) => {
    // A payload that is no document has no id either, and its own fault says more.
    if (id) scanObject(batch, i);
    out.text(start).text(JSON.stringify(indexOf(batch, i)));
    out.text(',"_id":').text(JSON.stringify(idOf(batch, i, id))).text("}}\n");
    document(batch, i, out);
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
