/** Checks and serializes the fields of a record that a function has changed. */
import type { ByteWriter } from "../../core/records/byte_writer.ts";
import { wireEventTime } from "../../core/records/event_date.ts";
import {
  badField,
  isPlainObject,
  type Output,
  requireBytes,
  requireText,
} from "../../core/records/payload_views.ts";

type Fields = { readonly [name: string]: unknown };

/** `field` is the number of a field of Record, other than the payload and the metadata. */
export function writeChangedField(
  out: ByteWriter,
  field: number,
  output: Output,
  id: unknown,
): void {
  switch (field) {
    case 1:
      return writeId(out, requireObject("id", id));
    case 2:
      return writeValue(
        out,
        0x12,
        requireText("recordType", output.recordType ?? ""),
      );
    case 3:
      return writeKey(out, output.key ?? "");
    case 6:
      return writeTime(out, 0x32, "eventTime", wireEventTime(output.eventTime));
    case 7:
      return writeTime(out, 0x3a, "ingestionTime", output.ingestionTime);
  }
}

export function writeValue(
  out: ByteWriter,
  tag: number,
  value: string | Uint8Array,
): void {
  if (value.length === 0) return;
  if (typeof value === "string") {
    const start = out.open(tag);
    out.text(value).close(start);
  } else out.byte(tag).varint(value.length).raw(value);
}

function writeId(out: ByteWriter, id: Fields): void {
  const { partition = 0, sequenceNumber = 0n, idempotencyKey: key } = id;
  if (typeof partition !== "number" || partition >>> 0 !== partition) {
    throw badField("id.partition", "must be a uint32", partition);
  }
  if (
    typeof sequenceNumber !== "bigint" ||
    BigInt.asUintN(64, sequenceNumber) !== sequenceNumber
  ) {
    const rule = "must be a bigint from 0 to 2^64 - 1";
    throw badField("id.sequenceNumber", rule, sequenceNumber);
  }
  if (id.sourceId === "") {
    throw badField("id.sourceId", "must not be empty", "");
  }
  const start = out.open(0x0a);
  writeValue(out, 0x0a, requireText("id.sourceId", id.sourceId));
  writeInteger(out, 0x10, partition);
  writeInteger(out, 0x18, sequenceNumber);
  if (key != null) {
    writeValue(out, 0x22, requireBytes("id.idempotencyKey", key));
  }
  out.close(start);
}

function writeKey(out: ByteWriter, key: unknown): void {
  if (typeof key !== "string" && !(key instanceof Uint8Array)) {
    throw badField("key", "must be a string or a Uint8Array", key);
  }
  writeValue(out, 0x1a, key);
}

/** Adds the entries of `kept` that the output lacks. */
export function writeMetadata(
  out: ByteWriter,
  output: Output,
  kept?: Fields,
): void {
  const given = requireObject("metadata", output.metadata ?? {});
  const metadata = kept ? { ...kept, ...given } : given;
  for (const name in metadata) {
    const value = metadata[name];
    if (typeof value !== "string") {
      throw badField(`metadata.${name}`, "must be a string", value);
    }
    const start = out.open(0x2a);
    writeValue(out, 0x0a, name);
    writeValue(out, 0x12, value);
    out.close(start);
  }
}

function writeTime(
  out: ByteWriter,
  tag: number,
  field: string,
  time: unknown,
): void {
  if (time == null) return;
  const { seconds = 0n, nanos = 0 } = time as Fields;
  if (
    !isPlainObject(time) ||
    typeof seconds !== "bigint" || BigInt.asIntN(64, seconds) !== seconds ||
    typeof nanos !== "number" || (nanos | 0) !== nanos
  ) {
    const date = field === "eventTime" ? "a Date or " : "";
    const rule = `must be ${date}{ seconds: bigint, nanos: number }`;
    throw badField(field, rule, time);
  }
  const start = out.open(tag);
  writeInteger(out, 0x08, seconds);
  writeInteger(out, 0x10, nanos);
  out.close(start);
}

function writeInteger(
  out: ByteWriter,
  tag: number,
  value: number | bigint,
): void {
  const small = Number(value);
  if (small === 0) return;
  out.byte(tag);
  if (small > 0 && Number.isSafeInteger(small)) return void out.varint(small);
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 127n; rest >>= 7n) out.byte(Number(rest & 127n) | 128);
  out.byte(Number(rest));
}

function requireObject(field: string, value: unknown): Fields {
  if (isPlainObject(value)) return value;
  throw badField(field, "must be a plain object", value);
}
