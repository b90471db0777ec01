/** Thrift's compact protocol, in which Parquet has its footer and the headers of its pages. */
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { type ByteReader, tooDeep } from "../byte_reader.ts";
import { Misfit } from "../misfit.ts";
import { writeZigzag } from "../typed_values.ts";

type Value = boolean | number | Uint8Array | Struct | readonly Value[];

/** Parquet's own structs have 8 levels. */
const depthMax = 20;

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** The fields by their ids. A getter throws a Misfit if its field is missing or has another type. */
export class Struct {
  readonly #fields = new Map<number, Value>();

  /** Of each element of the list `lazyId`, only the position is kept. */
  constructor(input: ByteReader, lazyId = -1, depth = 0) {
    for (let id = 0, head; (head = input.byte()) !== 0;) {
      id = head > 15 ? id + (head >> 4) : input.count();
      const type = head & 15;
      this.#fields.set(
        id,
        type < 3 ? type === 1 : valueIn(input, type, depth, id === lazyId),
      );
    }
  }

  has(id: number): boolean {
    return this.#fields.has(id);
  }

  /** The id of the field of a union. */
  get choice(): number | undefined {
    return this.#fields.keys().next().value;
  }

  /** An integer that is not negative. */
  count(id: number, unset?: number): number {
    const value = this.#fields.get(id) ?? unset;
    if (typeof value === "number" && value >= 0) return value;
    throw invalid();
  }

  integer(id: number): number | undefined {
    const value = this.#fields.get(id);
    return typeof value === "number" ? value : undefined;
  }

  flag(id: number, unset: boolean): boolean {
    return (this.#fields.get(id) ?? unset) === true;
  }

  text(id: number): string {
    const value = this.#fields.get(id);
    if (value instanceof Uint8Array) return decoder.decode(value);
    throw invalid();
  }

  struct(id: number): Struct {
    const value = this.#fields.get(id);
    if (value instanceof Struct) return value;
    throw invalid();
  }

  structs(id: number): readonly Struct[] {
    return this.#list(id, (each) => each instanceof Struct);
  }

  positions(id: number): readonly number[] {
    return this.#list(id, (each) => typeof each === "number");
  }

  #list<T>(id: number, fits: (value: unknown) => value is T): readonly T[] {
    const value: unknown = this.#fields.get(id);
    if (Array.isArray(value) && value.every(fits)) return value;
    throw invalid();
  }
}

function valueIn(
  input: ByteReader,
  type: number,
  depth: number,
  isLazy = false,
): Value {
  if (depth > depthMax) throw tooDeep();
  if (type >= 1 && type <= 3) return input.byte();
  if (type >= 4 && type <= 6) return input.count();
  if (type === 7) return input.take(8);
  if (type === 8) return input.take(Number(input.varint()));
  if (type === 12) return new Struct(input, -1, depth + 1);
  if (type !== 9 && type !== 10) throw invalid();
  const head = input.byte(), list: Value[] = [];
  for (let n = head < 0xf0 ? head >> 4 : Number(input.varint()); n > 0; n--) {
    const { at } = input, value = valueIn(input, head & 15, depth + 1);
    list.push(isLazy ? at : value);
  }
  return list;
}

function invalid(): Misfit {
  return new Misfit("has invalid metadata");
}

/** A number is an i32, a bigint is an i64, and `{ byte }` is an i8. Ids must rise by at most 15. */
export type Fields = { readonly [id: number]: Field | undefined };
type Field =
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | { readonly byte: number }
  | Fields
  | readonly Field[];

export function writeStruct(out: ByteWriter, fields: Fields): ByteWriter {
  let last = 0;
  for (const [id, value] of Object.entries(fields)) {
    if (value === undefined) continue;
    out.byte(Number(id) - last << 4 | typeOf(value));
    writeValue(out, value);
    last = Number(id);
  }
  return out.byte(0);
}

function typeOf(value: Field): number {
  if (typeof value === "boolean") return value ? 1 : 2;
  if (typeof value === "number") return 5;
  if (typeof value === "bigint") return 6;
  if (typeof value === "string" || value instanceof Uint8Array) return 8;
  return Array.isArray(value) ? 9 : "byte" in value ? 3 : 12;
}

function writeValue(out: ByteWriter, value: Field): unknown {
  if (typeof value === "boolean") return;
  if (typeof value === "string") value = new TextEncoder().encode(value);
  if (typeof value !== "object") return writeZigzag(out, value);
  if (value instanceof Uint8Array) return out.varint(value.length).raw(value);
  if ("byte" in value) return out.byte(value.byte);
  if (!Array.isArray(value)) return writeStruct(out, value as Fields);
  out.byte(Math.min(value.length, 15) << 4 | typeOf(value[0] ?? {}));
  if (value.length >= 15) out.varint(value.length);
  for (const each of value) writeValue(out, each);
}

/** The reverse of `writeStruct`, only for bytes that it has written. Texts come back as bytes. */
export function readStruct(input: ByteReader): Fields {
  const fields: Record<number, Field> = {};
  for (let id = 0, head; (head = input.byte()) !== 0;) {
    fields[id += head >> 4] = readValue(input, head & 15);
  }
  return fields;
}

function readValue(input: ByteReader, type: number): Field {
  if (type < 3) return type === 1;
  if (type === 3) return { byte: input.byte() };
  if (type === 5) return input.count();
  if (type === 6) return BigInt(input.long());
  if (type === 8) return input.take(Number(input.varint()));
  if (type === 12) return readStruct(input);
  const head = input.byte();
  const length = head < 0xf0 ? head >> 4 : Number(input.varint());
  return Array.from({ length }, () => readValue(input, head & 15));
}
