/** Writes JSON values as Avro. A value of a union needs no tag: it takes the first branch that fits. */
import { Buffer } from "node:buffer";
import { ByteWriter } from "../../data/byte_writer.ts";
import { tooDeep } from "../byte_reader.ts";
import { signedInteger } from "../json_values.ts";
import { unionMissesMax, valueDepthMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import { timeOf } from "../times.ts";
import {
  booleanOf,
  bytesOf,
  decimalOf,
  floatOf,
  integerOf,
  knownMembersOf,
  listOf,
  memberOf,
  membersOf,
  signedBytes,
  stringOf,
  writeIeee,
  writeZigzag,
} from "../typed_values.ts";
import type { AvroField, AvroType, BytesType, RecordType } from "./schema.ts";

interface Writing {
  readonly out: ByteWriter;
  /** True for the default of a field. Its bytes are a text with one character for each byte. */
  readonly isDefault: boolean;
  /** The branches of unions that may still be tried in vain. */
  misses: number;
}

/** Throws a Misfit. `jsonBytes` is the size of the value's text. */
export function writeAvro(
  type: AvroType,
  value: unknown,
  out: ByteWriter,
  jsonBytes = 0,
): void {
  const misses = unionMissesMax + jsonBytes;
  write(type, value, { out, isDefault: false, misses }, 0);
}

const defaults = new WeakMap<AvroField, Uint8Array>();

/** The bytes for a missing field: its default, or else null if the type has that. */
export function defaultBytes(field: AvroField, depth = 0): Uint8Array {
  const known = defaults.get(field);
  if (known) return known;
  const out = new ByteWriter();
  try {
    const writing = { out, isDefault: true, misses: unionMissesMax };
    write(field.type, field.default ?? null, writing, depth);
  } catch (error) {
    if (!(error instanceof Misfit)) throw error;
    throw new Misfit("is missing, and the schema has no valid default for it");
  }
  defaults.set(field, out.written);
  return out.written;
}

function write(
  type: AvroType,
  value: unknown,
  writing: Writing,
  depth: number,
): void {
  const { out } = writing;
  switch (type.kind) {
    case "null":
      if (value !== null) throw Misfit.of("must be null", value);
      return;
    case "boolean":
      return void out.byte(Number(booleanOf(value)));
    case "int":
    case "long": {
      const count = type.time && typeof value === "string"
        ? `${timeOf(value, type.time)}`
        : value;
      return writeZigzag(out, integerOf(count, type.kind === "int" ? 32 : 64));
    }
    case "float":
      return writeIeee(out, floatOf(value, 32), 32);
    case "double":
      return writeIeee(out, floatOf(value, 64), 64);
    case "string":
      return writeText(out, stringOf(value));
    case "bytes":
      return writeBinary(type, value, writing);
    case "enum": {
      const index = type.symbols.indexOf(value as string);
      if (index >= 0) return writeZigzag(out, index);
      throw Misfit.of(`must be a symbol of the enum ${type.name}`, value);
    }
    case "array":
      return writeList(type.item, [...listOf(value).entries()], writing, depth);
    case "map":
      return writeList(
        type.item,
        Object.entries(membersOf(value)),
        writing,
        depth,
      );
    case "record":
      return writeRecord(type, value, writing, depth);
    case "union":
      return writeUnion(type.branches, value, writing, depth);
    default:
      return type satisfies never;
  }
}

function writeText(out: ByteWriter, text: string): void {
  out.varint(2 * Buffer.byteLength(text)).text(text);
}

function writeBinary(
  { size, decimal }: BytesType,
  value: unknown,
  { out, isDefault }: Writing,
): void {
  let bytes: Uint8Array;
  if (isDefault) bytes = Buffer.from(stringOf(value), "latin1");
  else if (decimal) {
    const unscaled = decimalOf(value, decimal.precision, decimal.scale);
    bytes = signedBytes(unscaled, size);
    // Refuses a decimal that a reader would refuse.
    signedInteger(bytes, 0, bytes.length);
  } else bytes = bytesOf(value);
  if (size === undefined) writeZigzag(out, bytes.length);
  else if (size !== bytes.length) {
    throw Misfit.of(`must have ${size} bytes`, value);
  }
  out.raw(bytes);
}

/** The names of a map are texts, and the names of an array are numbers. */
function writeList(
  item: AvroType,
  entries: readonly (readonly [string | number, unknown])[],
  writing: Writing,
  depth: number,
): void {
  if (depth >= valueDepthMax) throw tooDeep();
  if (entries.length > 0) writeZigzag(writing.out, entries.length);
  for (const [name, value] of entries) {
    try {
      if (typeof name === "string") writeText(writing.out, stringOf(name));
      write(item, value, writing, depth + 1);
    } catch (error) {
      throw Misfit.at(name, error);
    }
  }
  writing.out.byte(0);
}

const fieldNames = new WeakMap<RecordType, ReadonlySet<string>>();

function writeRecord(
  type: RecordType,
  value: unknown,
  writing: Writing,
  depth: number,
): void {
  if (depth >= valueDepthMax) throw tooDeep();
  let names = fieldNames.get(type);
  if (!names) {
    fieldNames.set(type, names = new Set(type.fields.map(({ name }) => name)));
  }
  const members = knownMembersOf(value, names);
  for (const field of type.fields) {
    try {
      const member = memberOf(members, field.name);
      if (member === undefined) writing.out.raw(defaultBytes(field, depth + 1));
      else write(field.type, member, writing, depth + 1);
    } catch (error) {
      throw Misfit.at(field.name, error);
    }
  }
}

/** The types that also read texts, or that round, are tried after the others. */
const ranks: Readonly<Record<string, number>> = {
  int: 1,
  long: 1,
  bytes: 2,
  double: 3,
  float: 4,
};
const orders = new WeakMap<readonly AvroType[], readonly number[]>();

function writeUnion(
  branches: readonly AvroType[],
  value: unknown,
  writing: Writing,
  depth: number,
): void {
  let order = orders.get(branches);
  if (!order) {
    const rank = (n: number): number => ranks[branches[n]!.kind] ?? 0;
    order = [...branches.keys()].sort((a, b) => rank(a) - rank(b));
    orders.set(branches, order);
  }
  const { out } = writing, start = out.length;
  let best: Misfit | undefined;
  for (const n of order) {
    if ((branches[n]!.kind === "null") !== (value === null)) continue;
    try {
      writeZigzag(out, n);
      return write(branches[n]!, value, writing, depth);
    } catch (error) {
      if (!(error instanceof Misfit) || --writing.misses < 0) throw error;
      // The branch with the deepest fault is probably the intended branch.
      if (!best || error.path.length > best.path.length) best = error;
      out.length = start;
    }
  }
  throw best ?? Misfit.of("must fit a branch of its union", value);
}
