/** Makes records of a request. If a line is unreadable, the whole request is refused. */
import { Buffer, isUtf8 } from "node:buffer";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { messageOf } from "../../base/errors.ts";
import { retryDigest } from "../../base/retry_digest.ts";
import { unreadableType } from "../../base/unreadable_type.ts";
import { viewOf } from "../../core/records/byte_writer.ts";
import { fieldJson } from "../../core/records/field.ts";
import { JsonFlag, scanJson } from "../../core/records/json/json_scan.ts";
import type { CellRow } from "../shared/formats/cells/row_typing.ts";
import {
  charsetOf,
  type Format,
  mediaTypes,
  type ReadFormat,
} from "../shared/formats/format.ts";
import { withQuotedNonFinite } from "../shared/formats/json_non_finite.ts";
import { type Row, RowList } from "../shared/formats/row_list.ts";
import { RowReader } from "../shared/formats/row_reader.ts";
import { digest } from "../shared/contract/digest.ts";
import { requestBytesMax } from "../shared/http/limits.ts";
import { RefusedRequest } from "../shared/http/refused_request.ts";
import { recordsAtOnceMax } from "../../sdk/limits.ts";
import { asUtf8, bodyDecoder, isTextType } from "./body_text.ts";
import type { HttpSourceOptions } from "./definition.ts";
import { formJson, queryMetadata } from "./form_fields.ts";
import type { SignedId } from "./signatures.ts";

export interface RequestRecords {
  readonly records: readonly MessageInit<Record>[];
  /** As in `Deliver`. */
  readonly isJsonLines: boolean;
}

/** `body` is not compressed. */
export function recordsOfRequest(
  headers: Headers,
  path: string,
  query: string,
  body: Uint8Array,
  options: HttpSourceOptions,
  signedId?: SignedId,
): RequestRecords {
  const { keep_headers: kept, record_type: recordType } = options;
  const metadata = kept.length === 0 ? { path } : Object.fromEntries([
    ...kept.filter((name) => headers.has(name))
      .map((name) => [name.toLowerCase(), headers.get(name)!] as const),
    ["path", path] as const,
  ]);
  if (query !== "") {
    Object.assign(metadata, queryMetadata(query, options.keep_query));
  }
  const id = signedId?.text ?? headers.get(options.id_header);
  // A sender that reuses an id for another body must not lose that body.
  const withBody = options.id_with_body ?? !signedId?.isUnique;
  const key = id && digest(withBody ? [id, path, body] : [id, path]);
  const contentType = headers.get("content-type") ?? "";
  const { rows, error, flags = 0 } = checkedRows(body, contentType, options);
  const records = rows.map(({ payload, cells }, at) => ({
    id: key ? { idempotencyKey: Buffer.from(`${key}:${at}`) } : undefined,
    recordType: error ? unreadableType : recordType,
    payload,
    ...cells && { cells },
    metadata: error ? { ...metadata, error } : metadata,
  }));
  const isJsonLines = rows.length === 1 && flags !== 0 &&
    !(flags & JsonFlag.LineEnds);
  return { records, isJsonLines };
}

/** As in `KeyedRequest`. Undefined if the request has no id. All its records share their key's start and their metadata. */
export function identityOf(
  [first]: readonly MessageInit<Record>[],
  headers: Headers,
  body: Uint8Array,
): string | undefined {
  const idempotencyKey = first?.id?.idempotencyKey;
  return idempotencyKey && retryDigest({
    idempotencyKey,
    recordType: first.recordType,
    key: undefined,
    payload: body,
    eventTime: undefined,
    metadata: Object.entries(first.metadata ?? {}),
  }, headers.get("content-type") ?? "");
}

interface CheckedRows {
  readonly rows: readonly CellRow[];
  /**
   * Says why a body that is passed on whole is not the JSON that its type announces. The answer is no 400, because
   * many senders of webhooks would drop the body.
   */
  readonly error?: string;
  /** The result of `scanJson` for the first row. Absent if it was not scanned, or is not JSON. */
  readonly flags?: number;
}

function checkedRows(
  body: Uint8Array,
  contentType: string,
  options: HttpSourceOptions,
): CheckedRows {
  const rows = rowsIn(body, contentType, options), payload = rows[0]?.payload;
  if (
    options.format || options.records_at || !payload?.length ||
    !/^application\/json\b(?!-)/i.test(contentType)
  ) return { rows };
  const flags = scanJson(viewOf(payload), 0, payload.length);
  if (flags !== 0) return { rows, flags };
  const mended = isUtf8(payload) &&
    withQuotedNonFinite(Buffer.from(payload).toString());
  if (mended) return { rows: [{ payload: mended.written }] };
  try {
    rowsOf(payload, "json", options);
    return { rows };
  } catch (error) {
    if (!(error instanceof RefusedRequest)) throw error;
    return error.status === 400 ? { rows, error: error.message } : { rows };
  }
}

const formatsByType = new Map<string, Format>([
  [mediaTypes.jsonl, "jsonl"],
  ["application/jsonl", "jsonl"],
  [mediaTypes.csv, "csv"],
]);

function rowsIn(
  body: Uint8Array,
  contentType: string,
  options: HttpSourceOptions,
): readonly CellRow[] {
  // RowReader follows `records_at`, whatever the format is.
  if (options.records_at !== undefined && options.format !== "jsonl") {
    return rowsIn(body, contentType, { ...options, format: "jsonl" });
  }
  const end = contentType.indexOf(";");
  const type = contentType.slice(0, end < 0 ? undefined : end).trim()
    .toLowerCase();
  const format = options.format ?? formatsByType.get(type) ?? "raw";
  if (options.format === "raw") return [{ payload: body }];
  if (format === "raw" && !isTextType(type)) {
    return [{ payload: withoutMark(body) }];
  }
  const label = options.encoding ?? charsetOf(contentType);
  if (format === "form") {
    return [{ payload: formJson(body, bodyDecoder(body, label)) }];
  }
  const text = asUtf8(body, label);
  if (format === "raw") return [{ payload: withoutMark(text) }];
  return format === "json" &&
      elementsOf(withoutMark(text))?.map((payload) => ({ payload })) ||
    rowsOf(text, format, options);
}

/** `body` is UTF-8. */
function rowsOf(
  body: Uint8Array,
  format: ReadFormat,
  options: HttpSourceOptions,
): readonly CellRow[] {
  const rows = new RowList();
  const reader = new RowReader(
    format,
    { ...options, encoding: undefined },
    rows,
  );
  const read: Row[] = [];
  let bytes = 0;
  for (const _ of reader.whole(body)) {
    for (const row of rows.take()) {
      const { payload, fault } = row;
      if (fault) {
        throw new RefusedRequest(400, `Cannot read the body: ${fault}`);
      }
      requireFew(read.push(row), bytes += payload.length);
    }
  }
  return read;
}

/** Removes the byte order mark before JSON. Any other body stays as it is. */
function withoutMark(body: Uint8Array): Uint8Array {
  const hasMark = body[0] === 0xef && body[1] === 0xbb && body[2] === 0xbf;
  return hasMark && scanJson(viewOf(body), 3, body.length) !== 0
    ? body.subarray(3)
    : body;
}

/** Undefined if the body is not one value. It can still be a stream of values. */
function elementsOf(payload: Uint8Array): readonly Uint8Array[] | undefined {
  const source = { bytes: payload, view: viewOf(payload) };
  const flags = scanJson(source.view, 0, payload.length);
  if (flags === 0 && payload.length > 0) return undefined;
  if (flags !== 0 && !(flags & JsonFlag.Array)) return [payload];
  try {
    const json = fieldJson(source, 0, payload.length) as unknown[];
    requireFew(json.length, payload.length);
    return json.map((element) => Buffer.from(JSON.stringify(element)));
  } catch (error) {
    if (error instanceof RefusedRequest) throw error;
    throw new RefusedRequest(400, messageOf(error));
  }
}

/** Each record of a CSV body repeats the header, so the records can be larger than the body. */
function requireFew(records: number, bytes: number): void {
  if (records <= recordsAtOnceMax && bytes <= requestBytesMax) return;
  throw new RefusedRequest(
    413,
    `The body must make at most ${recordsAtOnceMax} records with ${requestBytesMax} bytes in all`,
  );
}
