/**
 * Names a part of a record in the options of a connector, such as the value of a column:
 * `json.customer.id`, `metadata.tier`, `key`.
 */
import type { Timestamp } from "../../../proto/messages/google.ts";
import { writeTimestamp } from "../../../proto/time_text.ts";
import { decodeUtf8 } from "../../../proto/utf8.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import type { BatchView, Column } from "./batch_view.ts";
import { readJson, syntaxFault } from "./json/json_reader.ts";
import { type JsonParts, type JsonSource, scanJson } from "./json/json_scan.ts";

/**
 * Reads a part of record `i` as a value for `JSON.stringify`. Undefined if the record does not have
 * it. Throws InvalidArgument if the payload is not the text or JSON that the field needs.
 */
export interface RecordField {
  (batch: BatchView, i: number): unknown;
  /** Its name in options. A field that a connector has made has none. */
  readonly part?: string;
  /** For `json.PATH`, the names of the path. With them a sink can copy the value as bytes. */
  readonly jsonPath?: readonly string[];
}

export const { rawJSON, isRawJSON } = JSON as unknown as {
  rawJSON(text: string): unknown;
  isRawJSON(value: unknown): value is { readonly rawJSON: string };
};

type ReadField = (batch: BatchView, i: number) => unknown;

const plainReads = new Map<string, ReadField>([
  ["json", payloadJson],
  ["text", (batch, i) => textOf("payload", batch, batch.payloads, i)],
  ["key", (batch, i) => textOf("key", batch, batch.keys, i)],
  ["type", (batch, i) => batch.recordType(i)],
  ["metadata", (batch, i) => batch.metadata(i)],
  ["source_id", (batch, i) => batch.id(i).sourceId],
  ["partition", (batch, i) => batch.id(i).partition],
  ["sequence", (batch, i) => rawJSON(`${batch.id(i).sequenceNumber}`)],
  ["idempotency_key", (batch, i) => batch.idempotencyKey(i).toHex()],
  ["event_time", (batch, i) => timeText(batch.eventTime(i))],
  ["ingestion_time", (batch, i) => timeText(batch.ingestionTime(i))],
]);

const plainFields = new Map<string, RecordField>(
  plainReads.entries().map((
    [part, read],
  ) => [part, Object.assign(read, { part })]),
);

/** All names but `json.PATH` and `metadata.NAME`. */
export const plainFieldNames: readonly string[] = [...plainFields.keys()];

export function fieldNamed(name: string): RecordField | undefined {
  const [, part, rest] = /^(json|metadata)\.(.+)$/.exec(name) ?? [];
  if (rest === undefined) return plainFields.get(name);
  if (part === "metadata") {
    const read: ReadField = (batch, i) => member(batch.metadata(i), rest);
    return Object.assign(read, { part: name });
  }
  const jsonPath = rest.split(".");
  const read: ReadField = (batch, i) =>
    memberAt(payloadJson(batch, i), jsonPath);
  return Object.assign(read, { part: name, jsonPath });
}

/** The value of a field as text: a string as it is, and anything else as JSON. */
export function fieldText(value: unknown): string | undefined {
  if (value === undefined || value === null) return undefined;
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** Several fields of one record are read in a row, so the last payload of a batch is kept. */
const lastPayloads = new WeakMap<BatchView, { i: number; json: unknown }>();

/** The payload as `fieldJson` reads it. */
export function payloadJson(batch: BatchView, i: number): unknown {
  let last = lastPayloads.get(batch);
  if (!last) lastPayloads.set(batch, last = { i: -1, json: undefined });
  if (last.i !== i) {
    last.json = fieldJson(
      batch,
      batch.payloads.starts[i]!,
      batch.payloads.ends[i]!,
    );
    last.i = i;
  }
  return last.json;
}

/**
 * Parses a payload or a part of it, or throws InvalidArgument. Long numbers are raw JSON, so that
 * `JSON.stringify` keeps their digits. Others are doubles, so that 7 and 7.0 are the same key.
 */
export function fieldJson(
  source: JsonSource,
  start: number,
  end: number,
): unknown {
  const json = readJson(source, start, end, exactNumber);
  if (json === undefined) throw notJson(source.bytes, start, end);
  return json;
}

/** `scanJson` for the payload of record `i`. Throws InvalidArgument if it is not JSON. */
export function scanPayload(
  batch: BatchView,
  i: number,
  parts?: JsonParts,
): number {
  const start = batch.payloads.starts[i]!;
  const end = batch.payloads.ends[i]!;
  const flags = scanJson(batch.view, start, end, parts);
  if (flags === 0) throw notJson(batch.bytes, start, end);
  return flags;
}

/** The error for a payload that `scanJson` has refused. */
export function notJson(
  bytes: Uint8Array,
  start: number,
  end: number,
): ConveyorError {
  return new ConveyorError(
    Code.InvalidArgument,
    `The payload ${brokenJsonRule(bytes, start, end)}`,
  );
}

/** The rule that such bytes break: `must be UTF-8`. */
export function brokenJsonRule(
  bytes: Uint8Array,
  start = 0,
  end = bytes.length,
): string {
  const text = decodeUtf8(bytes, start, end);
  return `must be ${
    text === undefined ? "UTF-8" : `JSON: ${syntaxFault(text)}`
  }`;
}

/** Too many digits for a double, or an exponent that could make it zero or infinite. */
const longNumber = /[\d.]{16}|[eE][+-]?\d{3}/;

function exactNumber(text: string): unknown {
  return longNumber.test(text) ? rawJSON(text) : Number(text);
}

export function memberAt(value: unknown, path: readonly string[]): unknown {
  return path.reduce(member, value);
}

function member(value: unknown, name: string): unknown {
  return typeof value === "object" && value && Object.hasOwn(value, name)
    ? Reflect.get(value, name)
    : undefined;
}

function timeText(time: Timestamp | undefined): string | undefined {
  return time && writeTimestamp(time);
}

function textOf(
  part: string,
  { bytes }: BatchView,
  { starts, ends }: Column,
  i: number,
): string {
  const text = decodeUtf8(bytes, starts[i]!, ends[i]!);
  if (text !== undefined) return text;
  throw new ConveyorError(Code.InvalidArgument, `The ${part} must be UTF-8`);
}
