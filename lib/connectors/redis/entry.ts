/** Converts between records and the entries of a Redis stream, which are lists of names and values. */
import type { Buffer } from "node:buffer";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { decodeUtf8 } from "../../../proto/utf8.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import { fieldText, type RecordField } from "../../core/records/field.ts";
import { refuseTombstone } from "../shared/sink/removals.ts";
import type { PackedList } from "./packed_list.ts";

const metadataPrefix = "metadata.";
const encoder = new TextEncoder();

/** Appends the entry of record `i`. Without `fields`, `recordOf` reads the entry back as the same record. */
export function writeEntry(
  batch: BatchView,
  i: number,
  fields: ReadonlyMap<string, RecordField> | undefined,
  entry: PackedList,
): void {
  if (fields) {
    if (batch.payloads.starts[i] === batch.payloads.ends[i]) {
      refuseTombstone(batch, i, [...fields.values()]);
    }
    for (const [name, field] of fields) {
      const value = fieldText(field(batch, i));
      if (value !== undefined) entry.add(name).add(value);
    }
    return;
  }
  const key = batch.key(i);
  const type = batch.recordType(i);
  const metadata = batch.metadata(i);
  entry.add("payload").add(batch.payload(i));
  if (key.length > 0) entry.add("key").add(key);
  if (type !== "") entry.add("type").add(type);
  for (const name in metadata) {
    entry.add(metadataPrefix + name).add(metadata[name]!);
  }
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
  const own: { [name: string]: string } = { "redis.id": id };
  if (2 * fields.size < entry.length) own["redis.all_fields"] = listOf(entry);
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
      metadata: own,
    };
  }
  const key = take("key");
  const type = take("type");
  const metadata = Object.fromEntries(Array.from(fields, ([name, value]) => [
    name.startsWith(metadataPrefix) ? name.slice(metadataPrefix.length) : name,
    textOf(value),
  ]));
  Object.assign(metadata, own);
  return {
    payload,
    key,
    recordType: type ? textOf(type) : defaultType,
    metadata,
  };
}

/** For an entry that repeats a name: each name with its value, as JSON. */
function listOf(entry: readonly Buffer[]): string {
  const texts = entry.map(textOf);
  return JSON.stringify(
    Array.from(
      { length: texts.length / 2 },
      (_, n) => texts.slice(2 * n, 2 * n + 2),
    ),
  );
}

function textOf(bytes: Buffer): string {
  return decodeUtf8(bytes, 0, bytes.length) ??
    `base64:${bytes.toString("base64")}`;
}
