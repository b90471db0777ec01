/** Records as a program gives them to a client, and gets them back. */
import { invalidArgument, messageOf, notAccepted } from "../lib/base/errors.ts";
import { permanent } from "../lib/base/thrown_errors.ts";
import type { ByteWriter } from "../lib/core/records/byte_writer.ts";
import { lostChange, unwatched } from "../lib/core/records/copy_watch.ts";
import {
  type EventDate,
  wireEventTime,
} from "../lib/core/records/event_date.ts";
import { UnwritableValue } from "../lib/core/records/json/json_digits.ts";
import { writeJson } from "../lib/core/records/json/json_writer.ts";
import { checkStrayData } from "../lib/core/records/output_rules.ts";
import type { PayloadViews } from "../lib/core/records/payload_views.ts";
import {
  isChangedInput,
  mayLackChange,
  settled,
} from "../lib/core/records/plain_views.ts";
import type { MessageInit } from "../proto/codec.ts";
import type {
  Record,
  RecordBatch,
  RecordId,
} from "../proto/messages/common.ts";
import { bytesWrittenBy } from "./small_bytes.ts";

/** One unit of data on the way from a source to sinks. The same as `Record`, whose name hides a type of TypeScript. */
export type ConveyorRecord = Record;

/** A record to send, with one of `json`, `text` and `payload`. With none of them, it is empty. A changed view of a received record becomes its payload. */
export interface RecordInit extends MessageInit<ConveyorRecord> {
  /** The payload as a JSON value. A `bigint` keeps all digits. */
  readonly json?: unknown;
  /** The payload as text. It is sent as UTF-8. */
  readonly text?: string | undefined;
  /** When the event happened. */
  readonly eventTime?: MessageInit<ConveyorRecord>["eventTime"] | EventDate;
}

/**
 * A record as clients and sources take it: a `RecordInit` whose key can also be a string. In a
 * `RecordInput<string>`, so can the idempotency key.
 */
export interface RecordInput<Text extends string = never>
  extends Omit<RecordInit, "id" | "key"> {
  /** Identity of the record. */
  readonly id?:
    | Omit<MessageInit<RecordId>, "idempotencyKey"> & {
      /** The same for each repeat of one event. A string is sent as UTF-8. */
      readonly idempotencyKey?: Uint8Array | Text | undefined;
    }
    | undefined;
  /** The key. A string is sent as UTF-8. */
  readonly key?: Uint8Array | string | undefined;
}

/** A batch to send. */
export interface RecordBatchInit<R = RecordInit>
  extends Omit<MessageInit<RecordBatch>, "records"> {
  /** The records. */
  readonly records?: readonly R[] | undefined;
}

/** A record that a client returns. It always has the views; they are optional so that a `ConveyorRecord` fits too. */
export interface ReceivedRecord extends ConveyorRecord, Partial<PayloadViews> {}

type Input = RecordInput<string>;

const viewRules = [
  ["json", "must be a JSON value"],
  ["text", "must be a string"],
  ["bytes", "must be a Uint8Array"],
] as const;

/** The record with the payload that its `json` or `text` stands for, and with its key and time as on the wire. Later checks report what is no record. */
export function withPayload(record: Input): RecordInit {
  if (typeof record !== "object" || record === null) return record;
  if (isUsual(record)) {
    const payload = unwatched(() => jsonBytes(record.json));
    const { id, key, metadata } = record;
    if (id !== undefined || metadata !== undefined) {
      return { id: wireId(id), key: wireKey(key), metadata, payload };
    }
    return key === undefined ? { payload } : { key: wireKey(key), payload };
  }
  const sent = unwatched(() =>
    withWireFields(
      (record.payload ?? undefined) === undefined
        ? fromView(record)
        : withChange(record),
    )
  );
  try {
    checkStrayData(sent, "sent");
  } catch (error) {
    throw permanent(notAccepted("record", messageOf(error)));
  }
  return sent;
}

/** The usual record needs none of the copies below, which cost as much as its JSON. */
function isUsual(record: Input): boolean {
  for (const name in record) {
    const fits = name === "json" || name === "key" || name === "metadata" ||
      name === "id" && typeof record.id === "object";
    if (!fits) return false;
  }
  return Object.getPrototypeOf(record) === Object.prototype &&
    record.json !== undefined;
}

function wireKey(key: Input["key"]): RecordInit["key"] {
  return typeof key === "string" ? utf8Of("record.key", key) : key;
}

function withWireFields(record: Input): RecordInit {
  const isAsOnWire = typeof record.key !== "string" &&
    typeof record.id?.idempotencyKey !== "string" &&
    !(record.eventTime instanceof Date);
  if (isAsOnWire) return record as RecordInit;
  const id = wireId(record.id);
  // A spread alone would lose the fields that are inherited, or are getters of a class.
  const { recordType, payload, metadata, ingestionTime } = record;
  const kept = { id, recordType, payload, metadata, ingestionTime };
  const key = wireKey(record.key);
  try {
    return {
      ...record,
      ...kept,
      key,
      eventTime: wireEventTime(record.eventTime),
    };
  } catch (error) {
    throw permanent(notAccepted("record", messageOf(error)));
  }
}

function wireId(id: Input["id"]): RecordInit["id"] {
  if (typeof id?.idempotencyKey !== "string") return id as RecordInit["id"];
  const { sourceId, partition, sequenceNumber } = id;
  // An outcome has the key, so it must not share a block with the payloads of other callers.
  const idempotencyKey = utf8Of("record.id.idempotencyKey", id.idempotencyKey)
    .slice();
  return { sourceId, partition, sequenceNumber, idempotencyKey };
}

function fromView(record: Input): Input {
  const { json, text, ...rest } = record;
  const bytes = bytesOf(record);
  if (text !== undefined) {
    if (json !== undefined) throw twoPayloads("json", "text");
    if (bytes) throw twoPayloads("text", "bytes");
    return { ...rest, payload: utf8Of("record.text", text) };
  }
  if (json !== undefined) {
    if (bytes) throw twoPayloads("json", "bytes");
    return { ...rest, payload: jsonBytes(json) };
  }
  if (bytes) return { ...rest, payload: bytes };
  for (const [view, rule] of viewRules) {
    if (!(view in record)) continue;
    throw permanent(invalidArgument(
      `record.${view}`,
      `${rule}, or be left out for a record without a payload`,
      Reflect.get(record, view),
    ));
  }
  return record;
}

function twoPayloads(one: string, other: string): Error {
  return permanent(
    notAccepted("record", `it has both "${one}" and "${other}". Keep one`),
  );
}

function utf8Of(field: string, text: unknown): Uint8Array {
  if (typeof text !== "string" || !text.isWellFormed()) {
    const rule = "must be a string of well-formed Unicode";
    throw permanent(invalidArgument(field, rule, text));
  }
  return bytesWrittenBy(writeText, text);
}

function writeText(out: ByteWriter, text: string): void {
  out.text(text);
}

/** `withPayload` for each record. Later checks report what is no array. */
export function withPayloads(
  records: readonly Input[],
): readonly RecordInit[] {
  return Array.isArray(records)
    ? records.map(withPayload)
    : records as readonly RecordInit[];
}

/** `withPayload` for each record of a batch. */
export function batchWithPayloads(
  batch: RecordBatchInit<Input>,
): RecordBatchInit {
  const { batchId, records, watermark } = batch;
  return records
    ? { ...batch, batchId, watermark, records: withPayloads(records) }
    : batch as RecordBatchInit;
}

/** The record with its changed view as its payload. Refuses a record that can mean its payload or a view. */
function withChange(given: Input): Input {
  try {
    const record = settled(given);
    if (record === given) requireOnePayload(record);
    return record;
  } catch (error) {
    throw permanent(notAccepted("record", messageOf(error)));
  }
}

function requireOnePayload(record: Input): void {
  const view = viewBesidePayload(record);
  if (view) {
    throw new TypeError(
      `it has both "payload" and "${view}". To send "${view}", set "payload" to undefined. Otherwise leave "${view}" out`,
    );
  }
  if (isChangedInput(record)) {
    throw new TypeError(
      'it is the input of a stage, and its "json" has changed. To send the change, write { ...record, payload: undefined, json: record.json }. To send the original, write { ...record, payload: record.payload.slice() }',
    );
  }
  if (mayLackChange(record)) throw lostChange();
}

function viewBesidePayload(record: Input): string | undefined {
  if ((bytesOf(record) ?? record.payload) !== record.payload) return "bytes";
  if (!("json" in record || "text" in record)) return;
  return Object.keys(record).find((name) => name === "json" || name === "text");
}

/** A function can return `bytes`, so programs give it to clients too. A field of another type has another purpose. */
function bytesOf(record: Input): Uint8Array | undefined {
  const { bytes } = record as Partial<PayloadViews>;
  return bytes instanceof Uint8Array ? bytes : undefined;
}

function jsonBytes(json: unknown): Uint8Array {
  try {
    return bytesWrittenBy(writeJson, json);
  } catch (error) {
    if (!(error instanceof UnwritableValue)) throw error;
    const field = ["record.json", ...error.path].join(".");
    throw permanent(notAccepted(field, `it ${error.message}`));
  }
}
