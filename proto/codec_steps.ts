/**
 * The steps that generated codecs take for a field. A step for a scalar writes the usual values itself,
 * and leaves all others to the rules of `scalar.ts`. A BadValue from here has no path.
 */
import {
  enter,
  isSet,
  type Message,
  type MessageCodec,
  requireEntries,
  requireList,
  setEntry,
  writeNested,
} from "./message_codec.ts";
import { isDefault, scalarOf } from "./scalar.ts";
import { cachedText } from "./text_cache.ts";
import type { WireReader } from "./wire.ts";
import type { WireWriter } from "./wire_writer.ts";

/** The tags inside an entry of a map from strings to strings or bytes. */
const keyTag = 0x0a, valueTag = 0x12;

export const noBytes: unknown = scalarOf("bytes").fallback;

/** Reads a text that many records share. */
export function readName(reader: WireReader): string {
  const end = reader.delimited();
  const name = cachedText(reader.buf, reader.pos, end);
  reader.pos = end;
  return name;
}

export function readEntry(
  reader: WireReader,
  map: unknown,
  type: "string" | "bytes",
): void {
  const outer = enter(reader);
  let key = "", value = type === "string" ? "" : noBytes;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag === keyTag) key = readName(reader);
    else if (tag !== valueTag) reader.skip(tag & 7, tag >>> 3);
    else value = type === "string" ? reader.string() : reader.bytes();
  }
  reader.end = outer;
  setEntry(map as Message, key, value);
}

export function writeString(
  writer: WireWriter,
  tag: number,
  value: unknown,
): void {
  if (typeof value !== "string") writeScalar(writer, tag, value, "string");
  else if (value !== "") writer.uint32(tag).string(value);
}

export function writeBytes(
  writer: WireWriter,
  tag: number,
  value: unknown,
): void {
  if (!(value instanceof Uint8Array)) writeScalar(writer, tag, value, "bytes");
  else if (value.length > 0) writer.uint32(tag).bytes(value);
}

export function writeBool(
  writer: WireWriter,
  tag: number,
  value: unknown,
): void {
  if (typeof value !== "boolean") writeScalar(writer, tag, value, "bool");
  else if (value) writer.uint32(tag).uint32(1);
}

/** All types of integers write the values from 1 to 2^31 - 1 alike. */
export function writeInteger(
  writer: WireWriter,
  tag: number,
  value: unknown,
  type: string,
): void {
  if (typeof value === "number" && value > 0 && (value | 0) === value) {
    writer.uint32(tag).uint32(value);
  } else if (!Object.is(value, 0)) writeScalar(writer, tag, value, type);
}

/** Both types of 64 bits write the values from 1 to 2^63 - 1 alike. */
export function writeLong(
  writer: WireWriter,
  tag: number,
  value: unknown,
  type: string,
): void {
  if (
    typeof value === "bigint" && value > 0n && value <= 0x7fff_ffff_ffff_ffffn
  ) {
    writer.uint32(tag).int64(value);
  } else writeInteger(writer, tag, value, type);
}

export function writeScalar(
  writer: WireWriter,
  tag: number,
  value: unknown,
  type: string,
): void {
  if (isSet(value) && !isDefault(scalarOf(type), value)) {
    writeOptional(writer, tag, value, type);
  }
}

/** Also writes a default, which differs from an unset field here. */
export function writeOptional(
  writer: WireWriter,
  tag: number,
  value: unknown,
  type: string,
): void {
  if (isSet(value)) scalarOf(type).write(writer.uint32(tag), value);
}

export function writeStrings(
  writer: WireWriter,
  tag: number,
  list: unknown,
): void {
  if (!isSet(list)) return;
  const { write } = scalarOf("string");
  for (const text of requireList(list)) write(writer.uint32(tag), text);
}

export function writeEntries(
  writer: WireWriter,
  tag: number,
  map: unknown,
  type: "string" | "bytes",
): void {
  if (!isSet(map)) return;
  const entries = requireEntries(map);
  for (const key in entries) {
    if (!Object.hasOwn(entries, key)) continue;
    writer.uint32(tag).fork().uint32(keyTag).string(key).uint32(valueTag);
    scalarOf(type).write(writer, entries[key]);
    writer.ldelim();
  }
}

export function writeMessage(
  writer: WireWriter,
  tag: number,
  value: unknown,
  codec: MessageCodec,
): void {
  if (isSet(value)) writeNested(codec, writer.uint32(tag), value);
}

export function writeMessages(
  writer: WireWriter,
  tag: number,
  list: unknown,
  codec: MessageCodec,
): void {
  if (!isSet(list)) return;
  for (const message of requireList(list)) {
    writeNested(codec, writer.uint32(tag), message);
  }
}
