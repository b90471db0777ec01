// Pure: no I/O, no clock, no randomness.
/**
 * The descriptors of the `.proto` files, created by protoc. The schema is built from them, and
 * reflection sends them unchanged. Their field numbers are defined in
 * `google/protobuf/descriptor.proto`.
 */
import { descriptorSetBase64 } from "./descriptor_set.ts";
import { WireReader } from "./wire.ts";

/** A descriptor: a message whose fields are read by number, without a schema. */
export class Descriptor {
  readonly bytes: Uint8Array;
  #read: Fields | undefined;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  /** The name of a file or a declaration. protoc writes it first, so the rest stays unread. */
  get name(): string {
    const reader = new WireReader(this.bytes);
    reader.tag();
    return decoder.decode(reader.bytes());
  }

  /** The value of a number, an enum or a bool; undefined if it is not set. */
  number(field: number): number | undefined {
    return this.#fields.get(field)?.[0] as number | undefined;
  }

  /** The value of a string; empty if it is not set. */
  text(field: number): string {
    return this.texts(field)[0] ?? "";
  }

  texts(field: number): string[] {
    return this.#bytes(field).map((bytes) => decoder.decode(bytes));
  }

  messages(field: number): Descriptor[] {
    return this.#bytes(field).map((bytes) => new Descriptor(bytes));
  }

  get #fields(): Fields {
    return this.#read ??= fieldsOf(this.bytes);
  }

  #bytes(field: number): readonly Uint8Array[] {
    return (this.#fields.get(field) ?? []) as readonly Uint8Array[];
  }
}

type Fields = Map<number, (number | Uint8Array)[]>;

function fieldsOf(bytes: Uint8Array): Fields {
  const fields: Fields = new Map(), reader = new WireReader(bytes);
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    // Descriptors have numbers, texts and messages only.
    const value = (tag & 7) === 0 ? reader.int32() : reader.bytes();
    const values = fields.get(tag >>> 3);
    if (values) values.push(value);
    else fields.set(tag >>> 3, [value]);
  }
  return fields;
}

const decoder = new TextDecoder();

/** The descriptor of every `.proto` file, each after those that it imports. */
export const fileDescriptors: readonly Descriptor[] = new Descriptor(
  Uint8Array.fromBase64(descriptorSetBase64),
).messages(1);
