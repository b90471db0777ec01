/**
 * Encodes and decodes messages by the schema. It is stricter than protobufjs, which writes 0 for a
 * bigint and for a value of the wrong type. Here such a value is refused by name, all 64-bit
 * integers are bigint, and unknown fields survive a round trip.
 */
import { Code, ConveyorError, quote } from "../lib/base/errors.ts";
import type { Type } from "./declarations.ts";
import {
  type FieldCodec,
  fieldCodec,
  type Message,
  type MessageCodec,
} from "./field_codec.ts";
import { BadValue } from "./scalar.ts";
import { messageDepthMax, WireError, WireReader } from "./wire.ts";
import { WireWriter } from "./wire_writer.ts";

/** A message from a caller. Fields that are left out have their defaults. */
export type MessageInit<T> = T extends
  Uint8Array | string | number | bigint | boolean | undefined ? T
  : T extends (infer E)[] ? readonly MessageInit<E>[]
  : { readonly [P in keyof T]?: MessageInit<T[P]> | undefined };

/** Writes and reads one type of message. */
export interface Codec<T> {
  /** Encodes a message. An invalid field value is InvalidArgument. */
  encode(message: MessageInit<T>): Uint8Array;
  /** Decodes `bytes`. Byte fields are views of them. Malformed bytes are a WireError. */
  decode(bytes: Uint8Array): T;
}

/** Fields of a decoded message that the schema does not know. They are encoded again. */
export const unknownFields: unique symbol = Symbol("unknownFields");

/** A message that its sender has serialized already. A codec passes the bytes on without a copy. */
export function serialized<T>(bytes: Uint8Array): MessageInit<T> {
  return new Serialized(bytes) as MessageInit<T>;
}

class Serialized {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }
}

const codecs = new Map<Type, TypeCodec>();

/** The codec of a type of the schema. */
export function codecOf<T>(type: Type): Codec<T> {
  return typeCodecOf(type) as unknown as Codec<T>;
}

function typeCodecOf(type: Type): TypeCodec {
  let codec = codecs.get(type);
  if (!codec) codecs.set(type, codec = new TypeCodec(type));
  return codec;
}

/**
 * Additional data of a decoded message. The key is a symbol, so that spreading a message copies it.
 */
interface Unknowns {
  [unknownFields]?: Uint8Array[];
}

/**
 * The codec of one type. Its field codecs are created on first use, as types may contain
 * themselves.
 */
class TypeCodec implements MessageCodec {
  readonly #type: Type;
  #plan: Plan | undefined;

  constructor(type: Type) {
    this.#type = type;
  }

  encode(message: Message): Uint8Array {
    if (message instanceof Serialized) return message.bytes;
    const writer = new WireWriter();
    try {
      this.write(writer, message);
    } catch (error) {
      throw error instanceof BadValue ? this.#refusal(error) : error;
    }
    return writer.finish();
  }

  decode(bytes: Uint8Array): Message {
    const message: Message = {};
    this.read(new WireReader(bytes), message, 0);
    return message;
  }

  write(writer: WireWriter, message: Message): void {
    // A Date or an array has none of the fields, and would be sent as an empty message.
    if (
      typeof message !== "object" || message === null ||
      Array.isArray(message) || message instanceof Date
    ) {
      throw new BadValue(
        `must be a message of type ${this.#type.name}`,
        message,
      );
    }
    const { fields, oneofs } = this.#plan ??= planOf(this.#type);
    for (const oneof of oneofs) checkOneof(oneof, message);
    for (const field of fields) {
      const value = message[field.name];
      if (value === undefined || value === null) continue;
      try {
        field.write(writer, value);
      } catch (error) {
        throw error instanceof BadValue ? error.within(field.name) : error;
      }
    }
    const unknown = (message as Unknowns)[unknownFields];
    if (unknown) { for (const bytes of unknown) writer.raw(bytes); }
  }

  read(reader: WireReader, message: Message, depth: number): void {
    if (depth > messageDepthMax) {
      throw new WireError("nested_too_deep", reader.pos);
    }
    const { fields, byNumber } = this.#plan ??= planOf(this.#type);
    for (const field of fields) field.prepare(message);
    while (reader.pos < reader.end) {
      const start = reader.pos;
      const tag = reader.tag();
      const field = byNumber.get(tag >>> 3);
      if (field?.accepts(tag & 7)) {
        field.read(reader, tag & 7, message, depth);
      } else {
        reader.skip(tag & 7, tag >>> 3);
        ((message as Unknowns)[unknownFields] ??= []).push(
          reader.buf.slice(start, reader.pos),
        );
      }
    }
  }

  #refusal(bad: BadValue): ConveyorError {
    const field = bad.path || this.#type.name;
    const description = `${bad.rule}, found ${quote(bad.found)}`;
    return new ConveyorError(
      Code.InvalidArgument,
      `Cannot encode ${this.#type.name}: "${field}" ${description}`,
      { details: [{ field, description }] },
    );
  }
}

interface Plan {
  /** Sorted by number, which is the order on the wire. */
  readonly fields: readonly FieldCodec[];
  readonly byNumber: ReadonlyMap<number, FieldCodec>;
  /** Names of fields of which at most one may be set. */
  readonly oneofs: readonly (readonly string[])[];
}

function planOf(type: Type): Plan {
  const fields = type.fields.toSorted((a, b) => a.id - b.id)
    .map((field) => fieldCodec(field, typeCodecOf));
  return {
    fields,
    byNumber: new Map(fields.map((field) => [field.number, field])),
    oneofs: type.oneofs.filter((names) => names.length > 1),
  };
}

function checkOneof(names: readonly string[], message: Message): void {
  const set = names.filter((name) =>
    message[name] !== undefined && message[name] !== null
  );
  if (set.length > 1) {
    throw new BadValue(
      `at most one of them may be set: ${names.join(", ")}`,
      set.join(", "),
    )
      .within(set[1]!);
  }
}
