/** Writes JSON values as Protobuf. A field that is null or missing is left out. */
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { tooDeep } from "../byte_reader.ts";
import { valueDepthMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import {
  booleanOf,
  bytesOf,
  floatOf,
  integerOf,
  knownMembersOf,
  listOf,
  memberOf,
  type Members,
  membersOf,
  stringOf,
  writeIeee,
  writeVarint,
  writeZigzag,
} from "../typed_values.ts";
import {
  anyValue,
  fieldMask,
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

/** Throws a Misfit. */
export function writeMessage(
  type: ProtoMessage,
  value: unknown,
  out: ByteWriter,
  depth: number,
): void {
  if (depth >= valueDepthMax) throw tooDeep();
  const form = plainForms.get(type.name);
  const members = knownMembersOf(
    form?.fieldsOf(value) ?? fieldsOf(type, value, depth),
    type.fields,
  );
  const chosen = new Map<string, string>();
  for (const field of type.fields.values()) {
    const { name, oneof } = field, member = memberOf(members, name);
    try {
      // In a map and in a wrapper, null would silently become zero.
      const isMissing = member === undefined ||
        member === null && !form && !type.isMapEntry && !holdsNull(field);
      if (isMissing && field.rule === "required") {
        throw new Misfit("is missing");
      }
      if (isMissing) continue;
      if (oneof && chosen.has(oneof)) {
        throw new Misfit(`must not be set with "${chosen.get(oneof)}"`);
      }
      if (oneof) chosen.set(oneof, name);
      writeField(field, member, out, type.isMapEntry ? depth : depth + 1);
    } catch (error) {
      throw form || type.isMapEntry ? error : Misfit.at(name, error);
    }
  }
}

/** Reads the forms that Protobuf's JSON mapping has beside the fields under their own names. */
function fieldsOf(type: ProtoMessage, value: unknown, depth: number): Members {
  if (type.name === fieldMask && typeof value === "string") {
    return { paths: maskPaths(value) };
  }
  const members = membersOf(value);
  if (type.typeNamed && "@type" in members) return packed(type, members, depth);
  for (const name in members) {
    if (!type.fields.has(name)) return withOwnNames(type, members);
  }
  return members;
}

function withOwnNames(type: ProtoMessage, members: Members): Members {
  return Object.fromEntries(
    Object.entries(members).map(([given, value]) => {
      const field = type.fields.get(given) ?? type.jsonNamed.get(given);
      const name = field?.name ?? given;
      if (name === given || !Object.hasOwn(members, name)) return [name, value];
      throw Misfit.at(given, new Misfit(`must not be set with "${name}"`));
    }),
  );
}

/** The fields of an `Any`. */
function packed(any: ProtoMessage, members: Members, depth: number): Members {
  const { "@type": given, ...rest } = members, url = stringOf(given);
  const type = any.typeNamed!(url.slice(url.lastIndexOf("/") + 1));
  if (!type) {
    throw Misfit.of('must have a "@type" of the schema or its imports', url);
  }
  const content = hasOwnForm(type.name)
    ? knownMembersOf(rest, new Set(["value"])).value
    : rest;
  const out = new ByteWriter();
  writeMessage(type, content, out, depth + 1);
  return { type_url: url, value: out.written.toBase64() };
}

/** The mapping also takes the Base64 of URLs. */
function standardBase64(value: unknown): unknown {
  return typeof value === "string" && !/[+/]/.test(value)
    ? value.replaceAll("-", "+").replaceAll("_", "/")
    : value;
}

function holdsNull(field: ProtoField): boolean {
  return field.type.kind === "message" && field.type.name === anyValue &&
    !isList(field) && !field.oneof;
}

function writeField(
  field: ProtoField,
  value: unknown,
  out: ByteWriter,
  depth: number,
): void {
  const { type, rule, number } = field, start = out.length;
  if (!isList(field)) {
    const first = writeTagged(field, value, out, depth);
    const isZero = wireOf(type) === 2
      ? out.length === first
      : out.bytes.subarray(first, out.length).every((byte) => byte === 0);
    // Equal keys must have equal bytes, also if another client has written them.
    if (rule === "implicit" && isZero) out.length = start;
    return;
  }
  const items = itemsOf(type, value);
  if (items.length === 0) return;
  const first = rule === "packed" && out.varint(8 * number + 2).byte(0).length;
  for (const [name, item] of items) {
    try {
      if (first) writeValue(type, item, out, depth);
      else writeTagged(field, item, out, depth);
    } catch (error) {
      throw Misfit.at(name, error);
    }
  }
  if (first) out.close(first);
}

function itemsOf(
  type: ProtoType,
  list: unknown,
): readonly (readonly [string | number, unknown])[] {
  if (type.kind !== "message" || !type.isMapEntry) {
    return [...listOf(list).entries()];
  }
  const hasFlags = type.numbered.get(1)!.type.kind === "bool";
  return Object.entries(membersOf(list)).map(([name, value]) => {
    const isFlag = hasFlags && /^(true|false)$/.test(name);
    return [name, { key: isFlag ? name === "true" : name, value }];
  });
}

/** Returns the start of the value. */
function writeTagged(
  { number, type }: ProtoField,
  value: unknown,
  out: ByteWriter,
  depth: number,
): number {
  const wire = wireOf(type);
  out.varint(8 * number + wire);
  const first = (wire === 2 ? out.byte(0) : out).length;
  writeValue(type, value, out, depth);
  if (wire === 2) out.close(first);
  return first;
}

function writeValue(
  type: ProtoType,
  value: unknown,
  out: ByteWriter,
  depth: number,
): void {
  switch (type.kind) {
    case "message":
      return writeMessage(type, value, out, depth);
    case "string":
      return void out.text(stringOf(value));
    case "bytes":
      return void out.raw(bytesOf(standardBase64(value)));
    case "bool":
      return void out.byte(Number(booleanOf(value)));
    case "float":
      return writeIeee(out, floatOf(value, 32), 32);
    case "double":
      return writeIeee(out, floatOf(value, 64), 64);
    case "enum": {
      const isNull = value === null && type.name === nullValue;
      const number = typeof value === "number"
        ? integerOf(value, 32)
        : type.numbers.get(isNull ? "NULL_VALUE" : value as string);
      if (number !== undefined) return writeVarint(out, number);
      throw Misfit.of(`must be a value of the enum ${type.name}`, value);
    }
  }
  const { kind } = type, bits = kind.endsWith("32") ? 32 : 64;
  const integer = integerOf(value, bits, kind[0] === "u" || kind[0] === "f");
  if (kind.startsWith("sint")) return writeZigzag(out, integer);
  if (wireOf(type) === 0) return writeVarint(out, integer);
  // The low bytes come first, so a number of 32 bits is the first half.
  out.reserve(8);
  out.view.setBigInt64(out.length, BigInt(integer), true);
  out.length += bits >> 3;
}
