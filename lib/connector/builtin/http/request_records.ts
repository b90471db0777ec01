/** Makes records of a request. If a line is unreadable, the whole request is refused. */
import { Buffer } from "node:buffer";
import { gunzipSync } from "node:zlib";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import { messageOf, quote } from "../../../base/errors.ts";
import { readChunkBytes } from "../../../formats/limits.ts";
import { recordsAtOnceMax, requestBytesMax } from "../../limits.ts";
import { digest } from "../../parts/digest.ts";
import {
  type Format,
  isEncoding,
  mediaTypes,
} from "../../../formats/format.ts";
import { RowReader } from "../../../formats/row_reader.ts";
import { payloadJson } from "../record_field.ts";
import type { HttpSourceOptions } from "./definition.ts";

/** A request that is answered with this status and message. */
export class RefusedRequest extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export function tooLarge(bytesMax: number): RefusedRequest {
  return new RefusedRequest(
    413,
    `The body must have at most ${bytesMax} bytes ("max_bytes")`,
  );
}

export function recordsOfRequest(
  { headers, url }: Request,
  body: Uint8Array,
  options: HttpSourceOptions,
): readonly MessageInit<Record>[] {
  const { pathname: path } = new URL(url);
  const metadata = Object.fromEntries([
    ...options.keep_headers.filter((name) => headers.has(name))
      .map((name) => [name.toLowerCase(), headers.get(name)!] as const),
    ["path", path] as const,
  ]);
  const plain = decompressed(body, headers, options.max_bytes);
  const id = headers.get(options.id_header);
  // A sender that reuses an id for another body must not lose that body.
  const key = id && digest([id, path, plain]);
  return payloadsOf(plain, headers.get("content-type") ?? "", options)
    .map((payload, at) => ({
      ...key && { id: { idempotencyKey: Buffer.from(`${key}:${at}`) } },
      recordType: options.record_type,
      payload,
      metadata,
    }));
}

function decompressed(
  body: Uint8Array,
  headers: Headers,
  bytesMax: number,
): Uint8Array {
  const coding = headers.get("content-encoding")?.toLowerCase() ?? "identity";
  if (coding === "identity") return body;
  if (coding !== "gzip") {
    throw new RefusedRequest(
      415,
      `Content-Encoding must be gzip, found ${quote(coding)}`,
    );
  }
  try {
    return gunzipSync(body, { maxOutputLength: bytesMax });
  } catch (error) {
    if (error instanceof RangeError) throw tooLarge(bytesMax);
    throw new RefusedRequest(400, `The body is not gzip: ${messageOf(error)}`);
  }
}

const formatsByType = new Map<string, Format>([
  [mediaTypes.jsonl, "jsonl"],
  ["application/jsonl", "jsonl"],
  [mediaTypes.csv, "csv"],
]);

function payloadsOf(
  body: Uint8Array,
  contentType: string,
  options: HttpSourceOptions,
): readonly Uint8Array[] {
  const type = contentType.split(";")[0]!.trim().toLowerCase();
  const format = options.format ?? formatsByType.get(type) ?? "raw";
  if (format === "raw") return [body];
  if (format === "json") return elementsOf(body);
  const encoding = options.encoding ??
    /charset="?([\w-]+)/i.exec(contentType)?.[1];
  if (encoding !== undefined && !isEncoding(encoding)) {
    throw new RefusedRequest(415, `The charset ${quote(encoding)} is unknown`);
  }
  const reader = new RowReader(format, { ...options, encoding });
  const payloads: Uint8Array[] = [];
  let bytes = 0;
  for (let at = 0; at < body.length; at += readChunkBytes) {
    const end = at + readChunkBytes;
    const rows = reader.push(body.subarray(at, end), end >= body.length);
    for (const { payload, fault } of rows) {
      if (fault) {
        throw new RefusedRequest(400, `Cannot read the body: ${fault}`);
      }
      requireFew(payloads.push(payload), bytes += payload.length);
    }
  }
  return payloads;
}

function elementsOf(payload: Uint8Array): readonly Uint8Array[] {
  try {
    const json = payloadJson({ payload } as Record);
    if (!Array.isArray(json)) return [payload];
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
