/** Writes JSON values as Avro. A value of a union needs no tag, unless it fits several records. */
import { Buffer } from "node:buffer";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { tooDeep } from "../byte_reader.ts";
import { signedInteger } from "../json_values.ts";
import { valueDepthMax } from "../limits.ts";
import type { Mapping, TypeNames } from "../message_codec.ts";
import { Misfit } from "../misfit.ts";
import { timeOf } from "../times.ts";
import {
  booleanOf,
  bytesOf,
  decimalOf,
  floatOf,
  integerOf,
  isMembers,
  knownMembersOf,
  listOf,
  memberOf,
  type Members,
  membersOf,
  signedBytes,
  stringOf,
  writeIeee,
  writeZigzag,
} from "../typed_values.ts";
import { branchNames, nameOf, type Path, planOf } from "./branches.ts";
import { logicalBytesOf } from "./logical_bytes.ts";
import type { AvroField, AvroType, BytesType, RecordType } from "./schema.ts";

/** Branches of unions that a record may miss, plus one for each of its bytes. Then it is refused. */
const unionMissesMax = 10_000;

interface Writing {
  readonly out: ByteWriter;
  /** True for the default of a field. Its bytes are a text with one character for each byte. */
  readonly isDefault: boolean;
  /** The branches of unions that may still be tried in vain. */
  misses: number;
  readonly takesFirstBranch: boolean;
  /** The place of the present value, and the name that the record has for its branch. */
  readonly path: (string | number)[];
  readonly branchAt?: (path: Path) => unknown;
}

/** The text of a value, and the record that it comes from. */
export interface Origin {
  readonly json: Uint8Array;
  readonly names?: TypeNames | undefined;
  readonly mapping?: Mapping | undefined;
}

/** Throws a Misfit. */
export function writeAvro(
  type: AvroType,
  value: unknown,
  out: ByteWriter,
  origin?: Origin,
): void {
  let named: Writing["branchAt"];
  const writing: Writing = {
    out,
    isDefault: false,
    misses: unionMissesMax + (origin?.json.length ?? 0),
    takesFirstBranch: origin?.mapping?.first_branch === true,
    path: [],
    branchAt(path) {
      if (!origin?.names) return undefined;
      named ??= branchNames(origin.names.branches(), origin.json);
      return named(path) ?? (path.length === 0 && origin.names.recordType());
    },
  };
  write(type, value, writing, 0);
}

const defaults = new WeakMap<AvroField, Uint8Array>();

/** The bytes for a missing field: its default, or else null if the type has that. */
export function defaultBytes(field: AvroField, depth = 0): Uint8Array {
  const known = defaults.get(field);
  if (known) return known;
  const out = new ByteWriter();
  try {
    const writing = {
      out,
      isDefault: true,
      misses: unionMissesMax,
      takesFirstBranch: true,
      path: [],
    };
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
  { size, decimal, logical }: BytesType,
  value: unknown,
  { out, isDefault }: Writing,
): void {
  let bytes: Uint8Array;
  if (isDefault) bytes = Buffer.from(stringOf(value), "latin1");
  else if (logical) bytes = logicalBytesOf(logical, value);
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
      writing.path.push(name);
      write(item, value, writing, depth + 1);
      writing.path.pop();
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
      writing.path.push(field.name);
      if (member === undefined) writing.out.raw(defaultBytes(field, depth + 1));
      else write(field.type, member, writing, depth + 1);
      writing.path.pop();
    } catch (error) {
      throw Misfit.at(field.name, error);
    }
  }
}

function writeUnion(
  branches: readonly AvroType[],
  value: unknown,
  writing: Writing,
  depth: number,
): void {
  const { order, unclear, hasRivals } = planOf(branches);
  const { out, path } = writing, start = out.length, { length } = path;
  let best: Misfit | undefined;
  const fits = (n: number, given = value): boolean => {
    if ((branches[n]!.kind === "null") !== (given === null)) return false;
    out.length = start;
    try {
      writeZigzag(out, n);
      write(branches[n]!, given, writing, depth);
      return true;
    } catch (error) {
      if (!(error instanceof Misfit) || --writing.misses < 0) throw error;
      if (error instanceof UnclearBranch) throw error;
      // The branch with the deepest fault is probably the intended branch.
      if (!best || error.path.length > best.path.length) best = error;
      path.length = length;
      return false;
    }
  };
  if (hasRivals || unclear.size > 0) {
    const named = indexOf(branches, writing.branchAt?.(path));
    if (named >= 0 && fits(named)) return;
  }
  if (hasRivals && !writing.takesFirstBranch && isMembers(value)) {
    if (writeRival(branches, value, fits)) return;
  }
  for (const n of order) if (fits(n)) return;
  const [tagged, other] = isMembers(value) ? Object.entries(value) : [];
  const n = tagged && !other ? indexOf(branches, tagged[0]) : -1;
  if (n >= 0) {
    best = undefined;
    if (fits(n, tagged![1])) return;
  }
  throw best ?? Misfit.of("must fit a branch of its union", value);
}

/** A name may lack its namespace. */
function indexOf(branches: readonly AvroType[], name: unknown): number {
  if (typeof name !== "string" || name === "") return -1;
  const exact = branches.findIndex((each) => nameOf(each) === name);
  if (exact >= 0) return exact;
  const [only, other] = branches.filter((each) =>
    nameOf(each).endsWith(`.${name}`)
  );
  return only && !other ? branches.indexOf(only) : -1;
}

class UnclearBranch extends Misfit {}

/**
 * Writes the record that fits, and prefers a record that has exactly the fields of the value. Returns
 * false if none fits. Throws if two records fit that have the same types for those fields.
 */
function writeRival(
  branches: readonly AvroType[],
  members: Members,
  fits: (n: number) => boolean,
): boolean {
  const count = Object.keys(members).length;
  const records = branches.flatMap((type, n) => {
    if (type.kind !== "record") return [];
    const set = type.fields.filter(({ name }) => Object.hasOwn(members, name));
    if (set.length < count) return [];
    return { n, name: type.name, set, isExact: type.fields.length === count };
  }).sort((a, b) => Number(b.isExact) - Number(a.isExact));
  const at = records.findIndex(({ n }) => fits(n)), found = records[at];
  if (!found) return false;
  const alike = records.slice(at + 1).filter(({ isExact, set }) =>
    isExact === found.isExact && kindsOf(set) === kindsOf(found.set)
  );
  const twin = alike.find(({ n }) => fits(n));
  if (!twin) return alike.length === 0 || fits(found.n);
  throw new UnclearBranch(
    `fits the records ${found.name} and ${twin.name} of its union: name one as in {"${twin.name}": VALUE}, or set "first_branch" in "value_schema"`,
  );
}

function kindsOf(fields: readonly AvroField[]): string {
  return `${fields.map(({ name, type }) => `${name} ${type.kind}`).sort()}`;
}
