/** Converts between records and the entries of a Redis stream, which are lists of names and values. */
import type { Buffer } from "node:buffer";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import { decodeUtf8 } from "../../../../proto/utf8.ts";
import { bufferOf } from "../../parts/node_buffer.ts";
import { fieldText, type RecordField } from "../record_field.ts";

const metadataPrefix = "metadata.";
const encoder = new TextEncoder();

/** The entry of a record. Without `fields`, `recordOf` reads the entry back as the same record. */
export function entryOf(
  record: Record,
  fields: ReadonlyMap<string, RecordField> | undefined,
): (string | Buffer)[] {
  if (fields) {
    return [...fields].flatMap(([name, field]) => {
      const value = fieldText(field(record));
      return value === undefined ? [] : [name, value];
    });
  }
  const entry = ["payload", bufferOf(record.payload)];
  if (record.key.length > 0) entry.push("key", bufferOf(record.key));
  if (record.recordType !== "") entry.push("type", record.recordType);
  for (const [name, value] of Object.entries(record.metadata)) {
    entry.push(metadataPrefix + name, value);
  }
  return entry;
}

/** The record of an entry. An entry without the field "payload" becomes a JSON object. */
export function recordOf(
  id: string,
  entry: readonly Buffer[],
  defaultType: string,
): MessageInit<Record> {
  const fields = new Map<string, Buffer>();
  for (let at = 0; at < entry.length; at += 2) {
    fields.set(textOf(entry[at]!), entry[at + 1]!);
  }
  const take = (name: string): Buffer | undefined => {
    const value = fields.get(name);
    fields.delete(name);
    return value;
  };
  const payload = take("payload");
  if (payload === undefined) {
    const json = Object.fromEntries(
      Array.from(fields, ([name, value]) => [name, textOf(value)]),
    );
    return {
      recordType: defaultType,
      payload: encoder.encode(JSON.stringify(json)),
      metadata: { "redis.id": id },
    };
  }
  const key = take("key");
  const type = take("type");
  const metadata = Object.fromEntries(Array.from(fields, ([name, value]) => [
    name.startsWith(metadataPrefix) ? name.slice(metadataPrefix.length) : name,
    textOf(value),
  ]));
  metadata["redis.id"] = id;
  return {
    payload,
    key,
    recordType: type ? textOf(type) : defaultType,
    metadata,
  };
}

function textOf(bytes: Buffer): string {
  return decodeUtf8(bytes, 0, bytes.length) ??
    `base64:${bytes.toString("base64")}`;
}
