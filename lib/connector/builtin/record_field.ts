/**
 * Names a part of a record in the options of a connector, such as the value of a column:
 * `json.customer.id`, `metadata.tier`, `key`.
 */
import type { Record } from "../../../proto/messages/common.ts";
import { writeTimestamp } from "../../../proto/time_text.ts";
import { decodeUtf8 } from "../../../proto/utf8.ts";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { checked, mapping, type Option, parsed } from "../option.ts";

/**
 * Reads a part of a record as a value for `JSON.stringify`. Undefined if the record does not have
 * it. Throws InvalidArgument if the payload is not the text or JSON that the field needs.
 */
export type RecordField = (record: Record) => unknown;

const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };

const plainFields = new Map<string, RecordField>([
  ["json", payloadJson],
  ["text", ({ payload }) => textOf("payload", payload)],
  ["key", ({ key }) => textOf("key", key)],
  ["type", ({ recordType }) => recordType],
  ["metadata", ({ metadata }) => metadata],
  ["source_id", ({ id }) => id!.sourceId],
  ["partition", ({ id }) => id!.partition],
  ["sequence", ({ id }) => rawJSON(`${id!.sequenceNumber}`)],
  ["idempotency_key", ({ id }) => id!.idempotencyKey.toHex()],
  ["event_time", ({ eventTime: time }) => time && writeTimestamp(time)],
  ["ingestion_time", ({ ingestionTime: time }) => time && writeTimestamp(time)],
]);

export const recordField: Option<RecordField> = parsed(
  `must be json.PATH, metadata.NAME, or one of ${
    [...plainFields.keys()].join(", ")
  }`,
  (name) => typeof name === "string" ? fieldNamed(name) : undefined,
  { kind: "part" },
);

/** Columns or fields, each with the part of the record that it gets. */
export const recordFields: Option<ReadonlyMap<string, RecordField>> = checked(
  mapping(recordField),
  ({ size }, path, faults) => {
    if (size > 0) return;
    faults.addDescription(path, "must have at least one name, found none");
  },
);

export function fieldNamed(name: string): RecordField | undefined {
  const [, part, rest] = /^(json|metadata)\.(.+)$/.exec(name) ?? [];
  if (rest === undefined) return plainFields.get(name);
  if (part === "metadata") return ({ metadata }) => member(metadata, rest);
  const path = rest.split(".");
  return (record) => path.reduce(member, payloadJson(record));
}

/** The value of a field as text: a string as it is, and anything else as JSON. */
export function fieldText(value: unknown): string | undefined {
  if (value === undefined || value === null) return undefined;
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** Several fields of one record are read in a row, so the last payload is kept. */
let last: { readonly record: Record; readonly json: unknown } | undefined;

/** The payload as JSON. Long numbers are raw JSON, so that `JSON.stringify` keeps their digits. */
export function payloadJson(record: Record): unknown {
  if (last?.record === record) return last.json;
  const text = textOf("payload", record.payload);
  try {
    const json = JSON.parse(text, longNumber.test(text) ? exact : undefined);
    last = { record, json };
    return json;
  } catch (error) {
    throw new ConveyorError(
      Code.InvalidArgument,
      `The payload must be JSON: ${messageOf(error)}`,
    );
  }
}

/** Too many digits for a double, or an exponent that could make it zero or infinite. */
const longNumber = /[\d.]{16}|\d[eE][+-]?\d{3,}(?![\w"-])/;

function exact(
  _name: string,
  value: unknown,
  { source = "" }: { readonly source?: string } = {},
): unknown {
  return typeof value === "number" && longNumber.test(source)
    ? rawJSON(source)
    : value;
}

function member(value: unknown, name: string): unknown {
  return typeof value === "object" && value && Object.hasOwn(value, name)
    ? Reflect.get(value, name)
    : undefined;
}

function textOf(part: string, bytes: Uint8Array): string {
  const text = decodeUtf8(bytes, 0, bytes.length);
  if (text !== undefined) return text;
  throw new ConveyorError(Code.InvalidArgument, `The ${part} must be UTF-8`);
}
