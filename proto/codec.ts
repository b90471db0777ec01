/**
 * Encodes and decodes messages by the schema. It is stricter than protobufjs, which writes 0 for a
 * bigint and for a value of the wrong type. Here such a value is refused by name, all 64-bit
 * integers are bigint, and unknown fields survive a round trip.
 *
 * The messages that carry records have generated code. The others are interpreted, field by field.
 */
import { Code, ConveyorError, quote } from "../lib/base/errors.ts";
import type { Type } from "./declarations.ts";
import { type FieldCodec, fieldCodec } from "./field_codec.ts";
import {
  checkOneof,
  isSet,
  type Message,
  type MessageCodec,
  readUnknown,
  requireMessage,
  unknownFields,
  writeUnknown,
} from "./message_codec.ts";
import { recordCodecs } from "./record_codecs.ts";
import { BadValue } from "./scalar.ts";
import { WireReader } from "./wire.ts";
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

export { unknownFields };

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

const keptEncodings = new WeakMap<object, Uint8Array>();

/** Encodes a part of many messages, which then copy its bytes. The part must not change afterwards. */
export function keepEncoded<T extends object>(
  codec: Codec<T>,
  part: MessageInit<T> & object,
): Uint8Array {
  // A copy, because a view would keep the writer's whole block.
  const bytes = codec.encode(part).slice();
  keptEncodings.set(part, bytes);
  return bytes;
}

/** The codecs of the schema's types. It interprets the types that have no generated code. */
export class Codecs {
  readonly #generated: ReadonlyMap<string, MessageCodec>;
  readonly #made = new Map<Type, TypeCodec>();

  constructor(generated: ReadonlyMap<string, MessageCodec>) {
    this.#generated = generated;
  }

  of(type: Type): MessageCodec & Codec<Message> {
    let codec = this.#made.get(type);
    if (!codec) {
      codec = new TypeCodec(type, this, this.#generated.get(type.fullName));
      this.#made.set(type, codec);
    }
    return codec;
  }
}

const codecs = new Codecs(recordCodecs);

/** The codec of a type of the schema. */
export function codecOf<T>(type: Type): Codec<T> {
  return codecs.of(type) as unknown as Codec<T>;
}

/**
 * The codec of one type. Its field codecs are created on first use, as types may contain
 * themselves.
 */
class TypeCodec implements MessageCodec {
  lengthBytes = 1;
  readonly #type: Type;
  readonly #codecs: Codecs;
  readonly #generated: MessageCodec | undefined;
  #plan: Plan | undefined;

  constructor(type: Type, codecs: Codecs, generated: MessageCodec | undefined) {
    this.#type = type;
    this.#codecs = codecs;
    this.#generated = generated;
  }

  encode(message: object): Uint8Array {
    if (message instanceof Serialized) return message.bytes;
    const writer = this.#generated ? WireWriter.borrow() : new WireWriter();
    try {
      this.write(writer, message as Message);
    } catch (error) {
      throw error instanceof BadValue ? this.#refusal(error) : error;
    }
    return this.#generated ? writer.release() : writer.finish();
  }

  decode(bytes: Uint8Array): Message {
    return this.read(new WireReader(bytes), 0);
  }

  write(writer: WireWriter, message: Message): void {
    if (!this.#generated) return this.#writeFields(writer, message);
    try {
      this.#generated.write(writer, message);
    } catch (error) {
      // Generated code spends no time on paths. The interpreter finds the value again, and names it.
      if (error instanceof BadValue) this.#writeFields(writer, message);
      throw error;
    }
  }

  read(reader: WireReader, depth: number, earlier?: Message): Message {
    if (this.#generated) return this.#generated.read(reader, depth, earlier);
    const { fields, byNumber } = this.#planned();
    const message = earlier ?? {};
    for (const field of fields) field.prepare(message);
    while (reader.pos < reader.end) {
      const start = reader.pos;
      const tag = reader.tag();
      const field = byNumber.get(tag >>> 3);
      if (field?.accepts(tag & 7)) field.read(reader, tag & 7, message, depth);
      else readUnknown(reader, tag, start, message);
    }
    return message;
  }

  #writeFields(writer: WireWriter, message: Message): void {
    const kept = keptEncodings.get(message);
    if (kept) return void writer.raw(kept);
    requireMessage(message, this.#type.name);
    const { fields, oneofs } = this.#planned();
    for (const oneof of oneofs) checkOneof(oneof, message);
    for (const field of fields) {
      const value = message[field.name];
      if (!isSet(value)) continue;
      try {
        field.write(writer, value);
      } catch (error) {
        throw error instanceof BadValue ? error.within(field.name) : error;
      }
    }
    writeUnknown(writer, message[unknownFields]);
  }

  #planned(): Plan {
    return this.#plan ??= planOf(this.#type, this.#codecs);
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

function planOf(type: Type, codecs: Codecs): Plan {
  const fields = type.fields.toSorted((a, b) => a.id - b.id)
    .map((field) => fieldCodec(field, (held) => codecs.of(held)));
  return {
    fields,
    byNumber: new Map(fields.map((field) => [field.number, field])),
    oneofs: type.oneofs.filter((names) => names.length > 1),
  };
}
