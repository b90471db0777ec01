/**
 * A schema that nobody has given. It begins as the schema of the earlier files, and grows with the
 * records. A new field takes the type that it has at the source, if its first value fits that type.
 */
import { ByteWriter } from "../../data/byte_writer.ts";
import { fieldJson } from "../../data/field.ts";
import type { JsonSource } from "../../data/json_scan.ts";
import { type DataType, typeAt, unknownType } from "../../table/data_type.ts";
import { joined } from "../../table/widening.ts";
import { valueDepthMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import { ValueType } from "./column_types.ts";
import { booleanType, exactLeafOf, stringType } from "./leaf_types.ts";

/** A column gets wider if it has become wider at the source. */
export function typeAfter(earlier: DataType, atSource: DataType): ValueType {
  const type = new ValueType(atSource);
  if (earlier.kind === "object") {
    type.kind = "object";
    for (const [name, each] of earlier.fields) {
      type.add(name, typeAfter(each, typeAt(atSource, [name])));
    }
  } else if ("item" in earlier) {
    type.kind = earlier.kind;
    type.item = typeAfter(earlier.item, itemOf(atSource));
  } else if (earlier.kind === "number") {
    const { kind, ...numbers } = earlier;
    [type.kind, type.numbers] = [kind, numbers];
  } else if (earlier.kind !== "null") {
    const leaf = exactLeafOf(joined(earlier, atSource, () => earlier));
    if (leaf) [type.kind, type.leaf] = ["leaf", leaf];
  }
  return type;
}

/** Gives a type of the kind "null" the kind of this value, which is not null. */
export function inferFrom(
  type: ValueType,
  json: JsonSource,
  start: number,
  end: number,
): void {
  const { atSource } = type, first = json.bytes[start]!;
  const leaf = exactLeafOf(atSource);
  if (leaf && fits(() => leaf.encode(fieldJson(json, start, end), scratch))) {
    [type.kind, type.leaf] = ["leaf", leaf];
  } else if (first === 0x5b || first === 0x7b && atSource.kind === "map") {
    type.kind = first === 0x5b ? "list" : "map";
    type.item = new ValueType(itemOf(atSource));
  } else if (first === 0x7b) type.kind = "object";
  else if (first !== 0x22 && first <= 0x39) type.kind = "number";
  else {
    type.kind = "leaf";
    type.leaf = first === 0x22 ? stringType : booleanType;
  }
}

/** Gives each field that has had only nulls its type at the source. Earlier rows stay valid. */
export function complete(type: ValueType, depth = 0): void {
  for (const field of type.fields) complete(field.type, depth + 1);
  if (type.item) complete(type.item, depth + 1);
  if (type.kind !== "null") return;
  const { atSource } = type,
    known = typeAfter(certainPart(atSource, depth), atSource);
  const { kind, leaf, item, fields } = known;
  Object.assign(type, { kind, leaf, item });
  for (const field of fields) type.add(field.name, field.type);
}

export function dataTypeOf(type: ValueType): DataType {
  const { kind } = type;
  switch (kind) {
    case "object":
      return {
        kind,
        fields: type.fields.map(({ name, type }) =>
          [name, dataTypeOf(type)] as const
        ),
      };
    case "list":
    case "map":
      return { kind, item: dataTypeOf(type.item!) };
    case "number":
      return { kind, ...type.numbers };
    default:
      return type.leaf.type;
  }
}

/** Counts the fields and the lists. The cluster stores the schema, so its size needs a limit. */
export function sizeOf({ fields, item }: ValueType): number {
  return fields.reduce(
    (sum, { name, type }) => sum + weightOf(name) + sizeOf(type),
    item ? 1 + sizeOf(item) : 0,
  );
}

/** A long name counts as several fields. */
export function weightOf(name: string): number {
  return 1 + (name.length >> 6);
}

/** Leaves out the objects that have the fields of several tables. Most of them are not for this file. */
function certainPart(type: DataType, depth: number): DataType {
  if (depth >= valueDepthMax) return unknownType;
  if ("item" in type) {
    return { ...type, item: certainPart(type.item, depth + 1) };
  }
  if (type.kind !== "object") return type;
  if (type.name === undefined) return unknownType;
  const fields = type.fields.map(([name, each]) =>
    [name, certainPart(each, depth + 1)] as const
  );
  return { kind: "object", fields };
}

function itemOf(type: DataType): DataType {
  return "item" in type ? type.item : unknownType;
}

const scratch = new ByteWriter();

function fits(encode: () => unknown): boolean {
  try {
    encode();
    return true;
  } catch (error) {
    if (error instanceof Misfit) return false;
    throw error;
  } finally {
    scratch.length = 0;
  }
}
