/** Records as a program gives them to a client, and gets them back. */
import { invalidArgument, messageOf, notAccepted } from "../lib/base/errors.ts";
import type { ByteWriter } from "../lib/data/byte_writer.ts";
import { unwatched } from "../lib/data/copy_watch.ts";
import { type EventDate, wireEventTime } from "../lib/data/event_date.ts";
import { UnwritableValue } from "../lib/data/json_digits.ts";
import { writeJson } from "../lib/data/json_writer.ts";
import { checkStrayData } from "../lib/data/output_rules.ts";
import type { PayloadViews } from "../lib/data/payload_views.ts";
import {
  isChangedInput,
  mayLackChange,
  settled,
} from "../lib/data/plain_views.ts";
import { warnOnce } from "../lib/data/record_warnings.ts";
import type { MessageInit } from "../proto/codec.ts";
import type {
  Record,
  RecordBatch,
  RecordId,
} from "../proto/messages/common.ts";
import { bytesWrittenBy } from "./small_bytes.ts";

/** One unit of data on the way from a source to sinks. The same as `Record`, whose name hides a type of TypeScript. */
export type ConveyorRecord = Record;

/** A record to send. If it has no `payload`, its `json` or its `text` becomes the payload. So does a changed view of a received record. */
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
    checkStrayData(sent, "sent", warnOnce);
  } catch (error) {
    throw notAccepted("record", messageOf(error));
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
    throw notAccepted("record", messageOf(error));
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
  if (text === undefined) {
    const payload = json === undefined ? bytesOf(record) : jsonBytes(json);
    return payload ? { ...rest, payload } : record;
  }
  if (json !== undefined) {
    throw notAccepted("record", 'it has both "json" and "text". Keep one');
  }
  return { ...rest, payload: utf8Of("record.text", text) };
}

function utf8Of(field: string, text: unknown): Uint8Array {
  if (typeof text !== "string" || !text.isWellFormed()) {
    const rule = "must be a string of well-formed Unicode";
    throw invalidArgument(field, rule, text);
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

/** A program may send other fields beside a payload. So the payload wins, unless a program has changed a view of it. */
function withChange(given: Input): Input {
  let record;
  try {
    record = settled(given);
  } catch (error) {
    throw notAccepted("record", messageOf(error));
  }
  if (record !== given) return record;
  const warning = warningFor(record);
  if (warning) warnOnce(warning);
  return record;
}

function warningFor(record: Input): string | undefined {
  const ignored = ignoredView(record);
  if (ignored) {
    return `Ignoring "${ignored}" of a record that has a payload. To send it, set "payload" to undefined`;
  }
  if (isChangedInput(record)) {
    return 'Ignoring a change inside "json" of the input of a stage. To send it, write { ...record, payload: undefined, json: record.json }';
  }
  if (mayLackChange(record)) {
    return "Sending the old payload for a deep copy of a changed record. To send the change, copy with { ...record }";
  }
}

function ignoredView(record: Input): string | undefined {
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
    throw notAccepted(field, `it ${error.message}`);
  }
}
