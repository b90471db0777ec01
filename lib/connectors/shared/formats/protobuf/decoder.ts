/**
 * Turns Protobuf bytes into JSON bytes. The JSON has each field of the schema: a missing field is
 * null if the format can tell that, and else zero or empty. Unknown fields are skipped.
 */
import { textIn } from "../../../../../proto/text_cache.ts";
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { ByteReader } from "../byte_reader.ts";
import {
  writeBytes,
  writeDouble,
  writeFloat,
  writeInteger,
  writeString,
} from "../json_values.ts";
import { Misfit } from "../misfit.ts";
import { exactJson, type Members } from "../typed_values.ts";
import {
  camelCase,
  hasOwnForm,
  maskPaths,
  nullValue,
  plainForms,
} from "./known_types.ts";
import {
  isList,
  type ProtoField,
  type ProtoMessage,
  type ProtoType,
  wireOf,
} from "./schema.ts";

/** The start and the end of each occurrence of a field, without its tag and its length. */
type Ranges = readonly number[];
type Found = Map<ProtoField, number[]>;

const none: Ranges = [];
const zeros = new ByteReader(new Uint8Array(8));

/** Reads a message that can have several parts, which Protobuf merges. Throws a Misfit. */
export function readMessage(
  type: ProtoMessage,
  input: ByteReader,
  parts: Ranges,
  out: ByteWriter,
  depth: number,
): void {
  input.requireRoom(out, depth + 1);
  const found = fieldsIn(type, input, parts), form = plainForms.get(type.name);
  if (form && !form.write) {
    const [field = type.numbered.get(1)!] = found.keys();
    return readField(field, input, found.get(field) ?? none, out, depth + 1);
  }
  const start = out.length;
  out.byte(0x7b);
  for (const field of type.fields.values()) {
    if (field.isExtension && !found.has(field)) continue;
    out.byte(0x22).text(field.name).text('":');
    try {
      readField(field, input, found.get(field) ?? none, out, depth + 1);
    } catch (error) {
      throw Misfit.at(field.name, error);
    }
    out.byte(0x2c);
  }
  if (out.length > start + 1) out.length--;
  out.byte(0x7d);
  if (!form && !type.isUnpacked) return;
  const fields = exactJson(out.bytes.subarray(start, out.length)) as Members;
  out.length = start;
  if (form) return form.write!(out, fields);
  if (!type.typeNamed) return void out.text(maskJson(fields.paths as string[]));
  const url = `${fields.type_url}`;
  const inner = type.typeNamed(url.slice(url.lastIndexOf("/") + 1));
  if (!inner) return void out.text(url ? JSON.stringify(fields) : "{}");
  const bytes = found.get(type.numbered.get(2)!)?.slice(-2) ?? none;
  readUnpacked(url, inner, input, bytes, out, depth);
}

function maskJson(paths: readonly string[]): string {
  const text = paths.map(camelCase).join();
  if (`${maskPaths(text)}` === `${paths}`) return JSON.stringify(text);
  throw Misfit.of("must have paths such as ship_to.city", paths);
}

/** Writes the content of an `Any` with the member `@type`. */
function readUnpacked(
  url: string,
  type: ProtoMessage,
  input: ByteReader,
  parts: Ranges,
  out: ByteWriter,
  depth: number,
): void {
  const isWrapped = hasOwnForm(type.name);
  out.text(`{"@type":${JSON.stringify(url)}${isWrapped ? ',"value":' : ""}`);
  const start = out.length;
  readMessage(type, input, parts, out, depth + 1);
  if (isWrapped) out.byte(0x7d);
  else if (out.length > start + 2) out.bytes[start] = 0x2c;
  else {
    out.length = start;
    out.byte(0x7d);
  }
}

function fieldsIn(type: ProtoMessage, input: ByteReader, parts: Ranges): Found {
  const found: Found = new Map();
  for (let n = 0; n < parts.length; n += 2) {
    input.at = parts[n]!;
    input.end = parts[n + 1]!;
    while (input.at < input.end) {
      const tag = Number(input.varint()), wire = tag & 7;
      if (tag < 8 || tag >= 2 ** 32) throw Misfit.of("has a wrong tag", tag);
      const start = skipValue(input, wire),
        field = type.numbered.get(tag >>> 3);
      if (!field) {
        input.noteSkipped?.(type.name, tag >>> 3);
        continue;
      }
      if (wire !== wireOf(field.type) && !(wire === 2 && isList(field))) {
        const rule = `must have the wire type ${wireOf(field.type)}`;
        throw Misfit.at(field.name, Misfit.of(rule, wire));
      }
      for (const other of field.oneof ? found.keys() : []) {
        if (other.oneof === field.oneof && other !== field) found.delete(other);
      }
      const ranges = found.get(field);
      if (ranges) ranges.push(start, input.at);
      else found.set(field, [start, input.at]);
    }
  }
  return found;
}

/** Returns the start of the value. */
function skipValue(input: ByteReader, wire: number): number {
  const start = input.at;
  if (wire === 2) return input.skip(Number(input.varint()));
  if (wire === 0) input.varint();
  else if (wire === 1 || wire === 5) input.skip(wire === 1 ? 8 : 4);
  else throw Misfit.of("must have a wire type that is no group", wire);
  return start;
}

function readField(
  field: ProtoField,
  input: ByteReader,
  ranges: Ranges,
  out: ByteWriter,
  depth: number,
): void {
  const { type, rule } = field;
  if (!isList(field)) {
    if (ranges.length > 0 || rule === "implicit") {
      return readValue(type, input, ranges, out, depth);
    }
    if (rule === "required") throw new Misfit("is missing");
    return void out.text("null");
  }
  if (type.kind === "message" && type.isMapEntry) {
    return readMap(type, input, ranges, out, depth);
  }
  out.byte(0x5b);
  const first = out.length;
  for (let n = 0; n < ranges.length; n += 2) {
    if (wireOf(type) === 2) {
      readValue(type, input, ranges.slice(n, n + 2), out, depth);
      input.requireRoom(out.byte(0x2c), depth);
      continue;
    }
    // A single number looks like a packed list of one.
    input.at = ranges[n]!;
    for (input.end = ranges[n + 1]!; input.at < input.end;) {
      readScalar(type, input, out);
      input.requireRoom(out.byte(0x2c), depth);
    }
  }
  if (out.length > first) out.length--;
  out.byte(0x5d);
}

/** Of entries with the same key, the last one counts. */
function readMap(
  entry: ProtoMessage,
  input: ByteReader,
  ranges: Ranges,
  out: ByteWriter,
  depth: number,
): void {
  const key = entry.numbered.get(1)!, value = entry.numbered.get(2)!;
  const first = out.byte(0x7b).length, values = new Map<string, Ranges>();
  for (let n = 0; n < ranges.length; n += 2) {
    const found = fieldsIn(entry, input, ranges.slice(n, n + 2));
    readValue(key.type, input, found.get(key) ?? none, out, depth);
    values.set(textIn(out.bytes, first, out.length), found.get(value) ?? none);
    out.length = first;
  }
  for (const [name, parts] of values) {
    out.text(name.startsWith('"') ? `${name}:` : `"${name}":`);
    readValue(value.type, input, parts, out, depth);
    input.requireRoom(out.byte(0x2c), depth);
  }
  if (out.length > first) out.length--;
  out.byte(0x7d);
}

/** Without a range, the value is zero or empty. */
function readValue(
  type: ProtoType,
  input: ByteReader,
  ranges: Ranges,
  out: ByteWriter,
  depth: number,
): void {
  if (type.kind === "message") {
    return readMessage(type, input, ranges, out, depth);
  }
  const from = ranges.length > 0 ? input : zeros;
  from.at = ranges.at(-2) ?? 0;
  from.end = ranges.at(-1) ?? (wireOf(type) === 2 ? 0 : 8);
  readScalar(type, from, out);
}

function readScalar(type: ProtoType, input: ByteReader, out: ByteWriter): void {
  const { view } = input;
  switch (type.kind) {
    case "string":
      return writeString(out, input, input.at, input.end);
    case "bytes":
      return writeBytes(out, input.take(input.end - input.at));
    case "bool":
      return void out.text(input.varint() ? "true" : "false");
    case "float":
      return writeFloat(out, view.getFloat32(input.skip(4), true));
    case "double":
      return writeDouble(out, view.getFloat64(input.skip(8), true));
    case "enum": {
      const number = Number(integerIn("int32", input));
      const isNull = type.name === nullValue;
      return void out.text(
        JSON.stringify(isNull ? null : type.names.get(number) ?? number),
      );
    }
    default:
      return writeInteger(out, integerIn(type.kind, input));
  }
}

function integerIn(kind: string, input: ByteReader): number | bigint {
  const { view } = input;
  switch (kind) {
    case "sint32":
    case "sint64":
      return input.long();
    case "fixed32":
      return view.getUint32(input.skip(4), true);
    case "sfixed32":
      return view.getInt32(input.skip(4), true);
    case "fixed64":
      return view.getBigUint64(input.skip(8), true);
    case "sfixed64":
      return view.getBigInt64(input.skip(8), true);
  }
  const value = input.varint();
  if (value < 2 ** 31 || kind === "uint64") return value;
  if (kind === "uint32") return BigInt.asUintN(32, BigInt(value));
  return BigInt.asIntN(kind === "int32" ? 32 : 64, BigInt(value));
}
