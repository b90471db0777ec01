/** Describes the JSON that an Avro schema decodes to. */
import { type DataType, decimalType } from "../../column_types/data_type.ts";
import { joined } from "../../column_types/widening.ts";
import type { SchemaColumn } from "../cells/schema_cells.ts";
import { describedPartsMax, valueDepthMax } from "../limits.ts";
import type { AvroType } from "./schema.ts";

/** The type of whole messages or rows. If they are a union, it has the fields of all its records. */
export function avroDataType(root: AvroType): DataType {
  let parts = 0;
  const typeOf = (avro: AvroType, outer: readonly AvroType[]): DataType => {
    if (
      ++parts > describedPartsMax || outer.length >= valueDepthMax ||
      outer.includes(avro)
    ) return { kind: "json" };
    switch (avro.kind) {
      case "union": {
        const [own, other] = avro.branches.filter(({ kind }) =>
          kind !== "null"
        );
        if (!own) return { kind: "null" };
        return other ? { kind: "json" } : typeOf(own, outer);
      }
      case "record":
        return {
          kind: "object",
          name: avro.name,
          fields: avro.fields.map(({ name, type }) =>
            [name, typeOf(type, [...outer, avro])] as const
          ),
        };
      case "array":
      case "map":
        return {
          kind: avro.kind === "map" ? "map" : "list",
          item: typeOf(avro.item, [...outer, avro]),
        };
      default:
        return avroLeafType(avro);
    }
  };
  return branchesOf(root)
    .reduce<DataType>((all, each) => joined(all, typeOf(each, [])), {
      kind: "null",
    });
}

export function avroColumns(row: AvroType): readonly SchemaColumn[] {
  const [record, other] = branchesOf(row).filter(({ kind }) => kind !== "null");
  if (record?.kind !== "record" || other) return [];
  return record.fields.map(({ name, type }) => {
    const all = branchesOf(type),
      own = all.filter(({ kind }) => kind !== "null");
    return {
      name,
      type: own.length === 1 ? avroLeafType(own[0]!) : { kind: "json" },
      absent: own.length < all.length ? "null" : undefined,
    };
  });
}

function branchesOf(type: AvroType): readonly AvroType[] {
  return type.kind === "union" ? type.branches : [type];
}

/** A type that has parts is JSON. */
export function avroLeafType(avro: AvroType): DataType {
  switch (avro.kind) {
    case "int":
    case "long":
      return avro.time ? { kind: "time", ...avro.time } : { kind: avro.kind };
    case "bytes":
      return avro.decimal
        ? decimalType(avro.decimal.precision, avro.decimal.scale)
        : avro.logical?.type ?? { kind: "bytes" };
    case "string":
      return { kind: avro.isUuid ? "uuid" : "string" };
    case "enum":
      return { kind: "enum", labels: avro.symbols };
    case "record":
    case "array":
    case "map":
    case "union":
      return { kind: "json" };
    default:
      return { kind: avro.kind };
  }
}
