/**
 * Turns Avro bytes into JSON bytes, without an object or a string for a value. The JSON has the form
 * of the reader's schema, by the specification's rules of schema resolution.
 */
import { quote } from "../../../../base/errors.ts";
import { ByteWriter, viewOf } from "../../../../core/records/byte_writer.ts";
import { type BranchMark, ByteReader } from "../byte_reader.ts";
import {
  decimalText,
  signedInteger,
  writeBytes,
  writeDouble,
  writeFloat,
  writeInteger,
  writeString,
} from "../json_values.ts";
import { Misfit } from "../misfit.ts";
import { writeTime } from "../times.ts";
import { nameOf, planOf } from "./branches.ts";
import { defaultBytes } from "./encoder.ts";
import type {
  AvroField,
  AvroType,
  BytesType,
  EnumType,
  RecordType,
} from "./schema.ts";

/** Reads one value, and appends its JSON. Throws a Misfit. */
export type Read = (input: ByteReader, out: ByteWriter, depth: number) => void;

/** The readers of records, by the writer's type and the reader's. A record can contain itself. */
type Known = Map<RecordType, Map<RecordType, Read>>;

const promotions: Readonly<Record<string, readonly string[]>> = {
  int: ["long", "float", "double"],
  long: ["float", "double"],
  float: ["double"],
  string: ["bytes"],
  bytes: ["string"],
};

/** A part that the two schemas cannot agree on fails only if a value has that part. */
export function avroReader(
  type: AvroType,
  wanted: AvroType = type,
  known: Known = new Map(),
): Read {
  if (type.kind === "union") {
    const reads = type.branches.map((each) => avroReader(each, wanted, known));
    return (input, out, depth) =>
      chosen(reads, input, "branch")(input, out, depth);
  }
  const target = matchIn(wanted, type);
  if (!target) {
    return failing(
      `has the type ${nameOf(type)}, which the reader's schema does not accept`,
    );
  }
  const read = valueReader(type, target, known), name = nameOf(target);
  if (wanted.kind !== "union" || !planOf(wanted.branches).unclear.has(target)) {
    return read;
  }
  return (input, out, depth) => {
    (input.branches ??= []).push({ at: out.length, name });
    read(input, out, depth);
  };
}

function valueReader(
  type: Exclude<AvroType, { kind: "union" }>,
  target: AvroType,
  known: Known,
): Read {
  switch (type.kind) {
    case "null":
      return (_, out) => void out.text("null");
    case "boolean":
      return (input, out) => {
        const byte = input.byte();
        if (byte > 1) throw Misfit.of("must be the byte 0 or 1", byte);
        out.text(byte ? "true" : "false");
      };
    case "int":
    case "long": {
      // The writer's unit says what the number means.
      const time = "time" in target && target.time &&
        (type.time ?? target.time);
      const read = type.kind === "int" ? readInt : readLong;
      return time
        ? (input, out) => writeTime(out, read(input), time)
        : (input, out) => writeInteger(out, read(input));
    }
    case "float":
      return (input, out) =>
        writeFloat(out, input.view.getFloat32(input.skip(4), true));
    case "double":
      return (input, out) =>
        writeDouble(out, input.view.getFloat64(input.skip(8), true));
    case "string":
      return target.kind === "string" ? readString : bytesReader({});
    case "bytes":
      return target.kind === "string" ? readString : bytesReader(type);
    case "enum":
      return enumReader(type, target as EnumType);
    case "array":
    case "map":
      return listReader(
        avroReader(type.item, (target as typeof type).item, known),
        type.kind === "map",
      );
    case "record":
      return known.get(type)?.get(target as RecordType) ??
        recordReader(type, target as RecordType, known);
    default:
      return type satisfies never;
  }
}

function matchIn(wanted: AvroType, type: AvroType): AvroType | undefined {
  const all = wanted.kind === "union" ? wanted.branches : [wanted];
  if (all.includes(type)) return type;
  const alike = all.filter(({ kind }) => kind === type.kind);
  const name = lastPart(nameOf(type));
  const isNamed = (each: AvroType): boolean =>
    [nameOf(each), ...each.kind === "record" ? each.aliases : []]
      .some((other) => lastPart(other) === name);
  // As in Avro's Java library, names count only in a union.
  const inUnion = alike.find((each) => nameOf(each) === nameOf(type)) ??
    alike.find(isNamed);
  return (wanted.kind === "union" ? inUnion : alike[0]) ??
    all.find(({ kind }) =>
      !("size" in type) && promotions[type.kind]?.includes(kind)
    );
}

function lastPart(name: string): string {
  return name.slice(name.lastIndexOf(".") + 1);
}

function failing(message: string): Read {
  return () => {
    throw new Misfit(message);
  };
}

function chosen<T>(all: readonly T[], input: ByteReader, what: string): T {
  const index = input.count();
  if (index >= 0 && index < all.length) return all[index]!;
  throw Misfit.of(`must have a ${what} from 0 to ${all.length - 1}`, index);
}

function readLong(input: ByteReader): number | bigint {
  return input.long();
}

function readInt(input: ByteReader): number {
  const value = input.count();
  if (value === (value | 0)) return value;
  throw Misfit.of("must be an integer of 32 bits", value);
}

function readString(input: ByteReader, out: ByteWriter): void {
  writeString(out, input, input.skip(input.count()), input.at);
}

function bytesReader({ size, decimal, logical }: Partial<BytesType>): Read {
  return (input, out) => {
    const length = size ?? input.count();
    if (logical) return void out.text(logical.jsonOf(input.take(length)));
    if (!decimal) return writeBytes(out, input.take(length));
    const unscaled = signedInteger(input.bytes, input.skip(length), input.at);
    out.text(decimalText(unscaled, decimal.scale));
  };
}

function enumReader({ symbols }: EnumType, wanted: EnumType): Read {
  const accepted = new Set(wanted.symbols);
  const reads = symbols.map((symbol): Read => {
    const json = JSON.stringify(accepted.has(symbol) ? symbol : wanted.default);
    return json === undefined
      ? failing(`is ${quote(symbol)}, which the reader's schema does not have`)
      : (_, out) => void out.text(json);
  });
  return (input, out, depth) =>
    chosen(reads, input, "symbol")(input, out, depth);
}

/** A block with a negative count also has its size in bytes. */
function listReader(read: Read, isMap: boolean): Read {
  return (input, out, depth) => {
    const first = out.byte(isMap ? 0x7b : 0x5b).length;
    input.requireRoom(out, depth + 1);
    for (let count; (count = input.count()) !== 0;) {
      if (count < 0) input.long();
      for (let left = Math.abs(count); left > 0; left--) {
        input.requireRoom(out, depth, 2 * left);
        if (isMap) {
          readString(input, out);
          out.byte(0x3a);
        }
        read(input, out, depth + 1);
        out.byte(0x2c);
      }
    }
    if (out.length > first) out.length--;
    out.byte(isMap ? 0x7d : 0x5d);
  };
}

interface Step {
  readonly name: string;
  /** The name in JSON with its colon. Undefined for a field that the reader does not want. */
  readonly label: DataView | undefined;
  readonly read: Read;
}

function recordReader(
  type: RecordType,
  wanted: RecordType,
  known: Known,
): Read {
  let steps: readonly Step[] | undefined;
  const read: Read = (input, out, depth) => {
    // A long chain of records would overflow the stack if they were all compiled at once.
    steps ??= stepsOf(type, wanted, known);
    const first = out.byte(0x7b).length;
    let n = 0;
    try {
      for (input.requireRoom(out, depth + 1); n < steps.length; n++) {
        const { label, read } = steps[n]!, start = out.length;
        if (label) out.range(label, 0, label.byteLength);
        read(input, out, depth + 1);
        out.byte(0x2c);
        if (label) continue;
        input.outMax -= out.length - start;
        out.length = start;
        while ((input.branches?.at(-1)?.at ?? -1) >= start) {
          input.branches!.pop();
        }
      }
    } catch (error) {
      throw Misfit.at(steps[n]?.name ?? "", error);
    }
    if (out.length > first) out.length--;
    out.byte(0x7d);
  };
  known.set(type, (known.get(type) ?? new Map()).set(wanted, read));
  return read;
}

function stepsOf(type: RecordType, wanted: RecordType, known: Known): Step[] {
  const written = new Set(type.fields.map(({ name }) => name));
  const targets = new Map<string | undefined, AvroField>();
  const added: Step[] = [];
  for (const field of wanted.fields) {
    const name = [field.name, ...field.aliases].find((each) =>
      written.has(each)
    );
    if (name === undefined) added.push(stepOf(field, defaultReader(field)));
    else targets.set(name, field);
  }
  return type.fields.map(({ name, type }): Step => {
    const target = targets.get(name);
    const read = avroReader(type, target?.type, known);
    return target ? stepOf(target, read) : { name, label: undefined, read };
  }).concat(added);
}

function stepOf({ name }: AvroField, read: Read): Step {
  const label = new ByteWriter().text(`${JSON.stringify(name)}:`).written;
  return { name, label: viewOf(label.slice()), read };
}

function defaultReader(field: AvroField): Read {
  let json: Uint8Array | undefined;
  let marks: readonly BranchMark[] = [];
  return (outer, out, depth) => {
    if (!json) {
      const input = new ByteReader(defaultBytes(field));
      const text = new ByteWriter();
      input.limit(text);
      avroReader(field.type)(input, text, depth);
      json = text.written;
      marks = input.branches ?? [];
    }
    for (const { at, name } of marks) {
      (outer.branches ??= []).push({ at: out.length + at, name });
    }
    out.raw(json);
  };
}
