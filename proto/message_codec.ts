/** The rules for a whole message. Interpreted and generated codecs share them. */
import { BadValue } from "./scalar.ts";
import { messageDepthMax, WireError, type WireReader } from "./wire.ts";
import type { WireWriter } from "./wire_writer.ts";

/** Fields of a decoded message that the schema does not know. They are encoded again. */
export const unknownFields: unique symbol = Symbol("unknownFields");

/** A message as fields by name. */
export interface Message {
  [field: string]: unknown;
  /** The key is a symbol, so that spreading a message copies it. */
  [unknownFields]?: Uint8Array[];
}

/** Reads and writes the fields of one type of message. */
export interface MessageCodec {
  /** The size of the length of the last nested message. The next one is usually about as long. */
  lengthBytes: number;
  /** Reads fields up to the reader's end. They are merged into `earlier`, or into the defaults. */
  read(reader: WireReader, depth: number, earlier?: Message): Message;
  /** Appends the fields of `message`. Throws BadValue. */
  write(writer: WireWriter, message: Message): void;
}

/** Reads a message after its tag. `depth` is that of the enclosing message. */
export function readNested(
  codec: MessageCodec,
  reader: WireReader,
  depth: number,
  earlier?: unknown,
): Message {
  const outer = enter(reader);
  requireDepth(reader, depth + 1);
  const message = codec.read(reader, depth + 1, earlier as Message | undefined);
  reader.end = outer;
  return message;
}

export function requireDepth(reader: WireReader, depth: number): void {
  if (depth > messageDepthMax) {
    throw new WireError("nested_too_deep", reader.pos);
  }
}

/** Limits the reader to the next value. Returns the previous end, to restore it. */
export function enter(reader: WireReader): number {
  const outer = reader.end;
  reader.end = reader.delimited();
  return outer;
}

/** Writes a message after its tag. */
export function writeNested(
  codec: MessageCodec,
  writer: WireWriter,
  message: unknown,
): void {
  const { lengthBytes } = codec;
  const start = writer.leaveRoom(lengthBytes);
  codec.write(writer, message as Message);
  codec.lengthBytes = writer.fillLength(start, lengthBytes);
}

/** Keeps the field that begins at `start`. Its tag was read before. */
export function readUnknown(
  reader: WireReader,
  tag: number,
  start: number,
  message: Message,
): void {
  reader.skip(tag & 7, tag >>> 3);
  (message[unknownFields] ??= []).push(reader.buf.slice(start, reader.pos));
}

export function writeUnknown(
  writer: WireWriter,
  fields: readonly Uint8Array[] | undefined,
): void {
  if (!fields) return;
  for (const bytes of fields) writer.raw(bytes);
}

export function requireMessage(value: unknown, type: string): void {
  // A Date or an array has none of the fields, and would be sent as an empty message.
  if (
    typeof value !== "object" || value === null || Array.isArray(value) ||
    value instanceof Date
  ) throw new BadValue(`must be a message of type ${type}`, value);
}

export function requireList(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value;
  throw new BadValue("must be an array", value);
}

export function requireEntries(value: unknown): Message {
  if (typeof value === "object") return value as Message;
  throw new BadValue("must be an object of entries", value);
}

export function checkOneof(names: readonly string[], message: Message): void {
  const set = names.filter((name) => isSet(message[name]));
  if (set.length <= 1) return;
  const rule = `at most one of them may be set: ${names.join(", ")}`;
  throw new BadValue(rule, set.join(", ")).within(set[1]!);
}

export function isSet(value: unknown): boolean {
  return value !== undefined && value !== null;
}

/** A key such as "__proto__" must become an entry like any other. */
export function setEntry(map: Message, key: string, value: unknown): void {
  if (key === "__proto__") {
    Object.defineProperty(map, key, {
      value,
      enumerable: true,
      configurable: true,
      writable: true,
    });
  } else map[key] = value;
}
