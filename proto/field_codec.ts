/**
 * One field of a message: singular, repeated or a map, of scalars or of messages.
 */
import { Enum, type Field, Type } from "./declarations.ts";
import {
  enter,
  type Message,
  type MessageCodec,
  readNested,
  requireDepth,
  requireEntries,
  requireList,
  setEntry,
  writeNested,
} from "./message_codec.ts";
import { BadValue, isDefault, type Scalar, scalarOf } from "./scalar.ts";
import type { WireReader } from "./wire.ts";
import type { WireWriter } from "./wire_writer.ts";

/** Reads and writes one field. */
export interface FieldCodec {
  readonly name: string;
  readonly number: number;
  /** Sets the default of this field in a new message. In a merged message, the old value stays. */
  prepare(message: Message): void;
  /** False if a field with this wire type has another meaning, and counts as unknown. */
  accepts(wireType: number): boolean;
  /** Reads one occurrence. Its tag was read before. */
  read(
    reader: WireReader,
    wireType: number,
    message: Message,
    depth: number,
  ): void;
  /** Writes the field with its tags. Throws BadValue. */
  write(writer: WireWriter, value: unknown): void;
}

const delimited = 2;

/** Creates the codec of `field`. `codecOf` returns the codecs of nested messages. */
export function fieldCodec(
  field: Field,
  codecOf: (type: Type) => MessageCodec,
): FieldCodec {
  const held = field.resolvedType instanceof Type
    ? codecOf(field.resolvedType)
    : undefined;
  if (field.keyType) return new MapFieldCodec(field, held);
  if (held) {
    return field.repeated
      ? new MessageListCodec(field, held)
      : new MessageFieldCodec(field, held);
  }
  return field.repeated
    ? new ScalarListCodec(field)
    : new ScalarFieldCodec(field);
}

abstract class BaseField {
  readonly name: string;
  readonly number: number;
  /** The other fields of its oneof, which are cleared when this one is set. */
  readonly #others: readonly string[];

  constructor(field: Field) {
    this.name = field.name;
    this.number = field.id;
    const all = field.oneof ? field.parent.fields : [];
    this.#others = all.filter((each) =>
      each.oneof === field.oneof && each !== field
    ).map(({ name }) => name);
  }

  accepts(wireType: number): boolean {
    return wireType === delimited;
  }

  protected clearOthers(message: Message): void {
    for (const other of this.#others) delete message[other];
  }
}

class ScalarFieldCodec extends BaseField implements FieldCodec {
  readonly #scalar: Scalar;
  readonly #tag: number;
  /**
   * Whether an unset field differs from one with the default value: fields of a oneof, and
   * `optional` ones.
   */
  readonly #presence: boolean;

  constructor(field: Field) {
    super(field);
    this.#scalar = scalarIn(field);
    this.#tag = tagOf(field.id, this.#scalar.wireType);
    this.#presence = field.oneof !== undefined;
  }

  prepare(message: Message): void {
    if (!this.#presence) message[this.name] ??= this.#scalar.fallback;
  }

  override accepts(wireType: number): boolean {
    return wireType === this.#scalar.wireType;
  }

  read(reader: WireReader, _wireType: number, message: Message): void {
    this.clearOthers(message);
    message[this.name] = this.#scalar.read(reader);
  }

  write(writer: WireWriter, value: unknown): void {
    if (!this.#presence && isDefault(this.#scalar, value)) return;
    writer.uint32(this.#tag);
    this.#scalar.write(writer, value);
  }
}

class MessageFieldCodec extends BaseField implements FieldCodec {
  readonly #codec: MessageCodec;
  readonly #tag: number;

  constructor(field: Field, codec: MessageCodec) {
    super(field);
    this.#codec = codec;
    this.#tag = tagOf(field.id, delimited);
  }

  prepare(): void {}

  read(
    reader: WireReader,
    _wireType: number,
    message: Message,
    depth: number,
  ): void {
    this.clearOthers(message);
    message[this.name] = readNested(
      this.#codec,
      reader,
      depth,
      message[this.name],
    );
  }

  write(writer: WireWriter, value: unknown): void {
    writer.uint32(this.#tag);
    writeNested(this.#codec, writer, value);
  }
}

class MessageListCodec extends BaseField implements FieldCodec {
  readonly #codec: MessageCodec;
  readonly #tag: number;

  constructor(field: Field, codec: MessageCodec) {
    super(field);
    this.#codec = codec;
    this.#tag = tagOf(field.id, delimited);
  }

  prepare(message: Message): void {
    message[this.name] ??= [];
  }

  read(
    reader: WireReader,
    _wireType: number,
    message: Message,
    depth: number,
  ): void {
    const nested = readNested(this.#codec, reader, depth);
    (message[this.name] as Message[]).push(nested);
  }

  write(writer: WireWriter, value: unknown): void {
    eachOf(value, (element) => {
      writer.uint32(this.#tag);
      writeNested(this.#codec, writer, element);
    });
  }
}

class ScalarListCodec extends BaseField implements FieldCodec {
  readonly #scalar: Scalar;
  readonly #tag: number;

  constructor(field: Field) {
    super(field);
    this.#scalar = scalarIn(field);
    const packed = this.#scalar.wireType !== delimited;
    this.#tag = tagOf(field.id, packed ? delimited : this.#scalar.wireType);
  }

  prepare(message: Message): void {
    message[this.name] ??= [];
  }

  /** Accepts both packed and single values, whatever the schema says. */
  override accepts(wireType: number): boolean {
    return wireType === delimited || wireType === this.#scalar.wireType;
  }

  read(reader: WireReader, wireType: number, message: Message): void {
    const list = message[this.name] as unknown[];
    if (wireType === this.#scalar.wireType) {
      list.push(this.#scalar.read(reader));
      return;
    }
    const outer = enter(reader);
    while (reader.pos < reader.end) list.push(this.#scalar.read(reader));
    reader.end = outer;
  }

  write(writer: WireWriter, value: unknown): void {
    if (this.#scalar.wireType === delimited) {
      eachOf(value, (element) => {
        writer.uint32(this.#tag);
        this.#scalar.write(writer, element);
      });
    } else if ((value as unknown[]).length !== 0) {
      writer.uint32(this.#tag).fork();
      eachOf(value, (element) => this.#scalar.write(writer, element));
      writer.ldelim();
    }
  }
}

class MapFieldCodec extends BaseField implements FieldCodec {
  readonly #tag: number;
  readonly #key: Scalar;
  readonly #keyTag: number;
  readonly #scalar: Scalar | undefined;
  readonly #codec: MessageCodec | undefined;
  readonly #valueTag: number;

  constructor(field: Field, codec: MessageCodec | undefined) {
    super(field);
    this.#tag = tagOf(field.id, delimited);
    this.#key = scalarOf(field.keyType!);
    this.#keyTag = tagOf(1, this.#key.wireType);
    this.#codec = codec;
    this.#scalar = codec ? undefined : scalarIn(field);
    this.#valueTag = tagOf(2, this.#scalar?.wireType ?? delimited);
  }

  prepare(message: Message): void {
    message[this.name] ??= {};
  }

  read(
    reader: WireReader,
    _wireType: number,
    message: Message,
    depth: number,
  ): void {
    const outer = enter(reader);
    let key: unknown = this.#key.fallback;
    let value: unknown = this.#scalar?.fallback;
    while (reader.pos < reader.end) {
      const tag = reader.tag();
      if (tag === this.#keyTag) {
        key = this.#key.read(reader);
      } else if (tag !== this.#valueTag) {
        reader.skip(tag & 7, tag >>> 3);
      } else if (this.#scalar) {
        value = this.#scalar.read(reader);
      } else {
        value = readNested(this.#codec!, reader, depth, value);
      }
    }
    if (value === undefined) {
      requireDepth(reader, depth + 1);
      value = this.#codec!.read(reader, depth + 1);
    }
    reader.end = outer;
    setEntry(message[this.name] as Message, String(key), value);
  }

  write(writer: WireWriter, value: unknown): void {
    for (const [key, element] of Object.entries(requireEntries(value))) {
      writer.uint32(this.#tag).fork().uint32(this.#keyTag);
      try {
        this.#key.write(
          writer,
          typeof this.#key.fallback === "number" ? Number(key) : key,
        );
        writer.uint32(this.#valueTag);
        if (this.#scalar) this.#scalar.write(writer, element);
        else writeNested(this.#codec!, writer, element);
      } catch (error) {
        throw error instanceof BadValue ? error.within(`[${key}]`) : error;
      }
      writer.ldelim();
    }
  }
}

function scalarIn({ resolvedType, type }: Field): Scalar {
  return resolvedType instanceof Enum
    ? enumScalar(resolvedType)
    : scalarOf(type);
}

/** If a caller passes an enum value by name, as in JSON, the error contains its number. */
function enumScalar({ name, values }: Enum): Scalar {
  const scalar = scalarOf("int32");
  return {
    ...scalar,
    write: (writer, value) => {
      if (typeof value !== "string") return scalar.write(writer, value);
      const number = Object.hasOwn(values, value) ? values[value] : undefined;
      const is = number === undefined ? "" : `, which is ${number} here`;
      throw new BadValue(`must be a number of ${name}${is}`, value);
    },
  };
}

function tagOf(number: number, wireType: number): number {
  return ((number << 3) | wireType) >>> 0;
}

function eachOf(value: unknown, write: (element: unknown) => void): void {
  const list = requireList(value);
  for (let i = 0; i < list.length; i++) {
    try {
      write(list[i]);
    } catch (error) {
      throw error instanceof BadValue ? error.within(`[${i}]`) : error;
    }
  }
}
