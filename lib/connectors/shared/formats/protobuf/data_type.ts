/** Describes the JSON that a Protobuf message decodes to. */
import { type DataType, typeAt } from "../../column_types/data_type.ts";
import { joined } from "../../column_types/widening.ts";
import type { SchemaColumn } from "../cells/schema_cells.ts";
import { describedPartsMax, valueDepthMax } from "../limits.ts";
import { plainForms } from "./known_types.ts";
import {
  isList,
  type ProtoField,
  type ProtoMessage,
  type ProtoType,
} from "./schema.ts";

const known = new Map<string, DataType>([
  ["google.protobuf.Timestamp", { kind: "time", form: "instant", digits: 9 }],
  ["google.protobuf.Duration", { kind: "string" }],
  ["google.protobuf.Value", { kind: "json" }],
  ["google.protobuf.Struct", { kind: "json" }],
  ["google.protobuf.ListValue", { kind: "json" }],
  // Each value has its own scale.
  ["confluent.type.Decimal", { kind: "null" }],
]);

/** The type with the fields of all these messages. */
export function protoDataType(roots: readonly ProtoMessage[]): DataType {
  let parts = 0;
  const fieldType = (field: ProtoField, outer: ProtoType[]): DataType => {
    const { type } = field;
    if (!isList(field)) return typeOf(type, outer);
    return type.kind === "message" && type.isMapEntry
      ? { kind: "map", item: typeOf(type.numbered.get(2)!.type, outer) }
      : { kind: "list", item: typeOf(type, outer) };
  };
  const typeOf = (type: ProtoType, outer: ProtoType[]): DataType => {
    // A list of messages takes two levels of JSON.
    if (
      ++parts > describedPartsMax || 2 * outer.length >= valueDepthMax ||
      outer.includes(type)
    ) return { kind: "json" };
    if (type.kind !== "message") return scalarType(type.kind);
    const { name, fields } = type;
    if (type.isUnpacked) return { kind: type.typeNamed ? "json" : "string" };
    if (plainForms.has(name)) {
      return known.get(name) ?? typeOf(type.numbered.get(1)!.type, outer);
    }
    return {
      kind: "object",
      name,
      fields: Array.from(
        fields.values().filter(({ isExtension }) => !isExtension),
        (field) => [field.name, fieldType(field, [...outer, type])] as const,
      ),
    };
  };
  return roots.reduce<DataType>((all, each) => joined(all, typeOf(each, [])), {
    kind: "null",
  });
}

export function protoColumns(row: ProtoMessage): readonly SchemaColumn[] {
  const type = protoDataType([row]);
  return Array.from(row.fields.values(), ({ name, rule }) => ({
    name,
    type: typeAt(type, [name]),
    absent: rule === "required" ? undefined : "null",
  }));
}

/** The first message of a file, and each other message that is no field of one. */
export function outermost(all: readonly ProtoMessage[]): ProtoMessage[] {
  const inner = new Set(
    all.flatMap(({ fields }) => Array.from(fields.values(), typeOfValues)),
  );
  return all.filter((message, n) => n === 0 || !inner.has(message));
}

function typeOfValues({ type }: ProtoField): ProtoType {
  return type.kind === "message" && type.isMapEntry
    ? type.numbered.get(2)!.type
    : type;
}

function scalarType(kind: Exclude<ProtoType["kind"], "message">): DataType {
  switch (kind) {
    case "bool":
      return { kind: "boolean" };
    case "enum":
      return { kind: "string" };
    case "int32":
    case "sint32":
    case "sfixed32":
      return { kind: "int" };
    case "uint32":
    case "fixed32":
      return { kind: "uint" };
    case "uint64":
    case "fixed64":
      return { kind: "ulong" };
    case "string":
    case "bytes":
    case "float":
    case "double":
      return { kind };
    default:
      return { kind: "long" };
  }
}
