/** The schema of the rows that are written to Parquet, and how an Avro schema maps to it. */
import { basicType } from "../../column_types/basic_type.ts";
import type { DataType } from "../../column_types/data_type.ts";
import { columnDigitsMax } from "../../column_types/limits.ts";
import { avroLeafType } from "../avro/data_type.ts";
import type { AvroType } from "../avro/schema.ts";
import { parquetColumnsMax, valueDepthMax } from "../limits.ts";
import { InvalidSchema } from "../misfit.ts";
import { jsonType, leafOf, type LeafType, nullType } from "./leaf_types.ts";

/** The type of a value. */
export class ValueType {
  kind: "leaf" | "object" | "list" | "map" = "leaf";
  isNullable = true;
  leaf: LeafType = nullType;
  item: ValueType | undefined;
  readonly fields: Field[] = [];
  readonly indexes = new Map<string, number>();

  add(name: string, type: ValueType, unset?: unknown): void {
    const json = new TextEncoder().encode(JSON.stringify(name).slice(1, -1));
    this.indexes.set(name, this.fields.length);
    this.fields.push({ name, json, type, unset, seenIn: 0 });
  }
}

export interface Field {
  readonly name: string;
  /** The name as JSON usually has it, without quotes. */
  readonly json: Uint8Array;
  readonly type: ValueType;
  /** The default. Undefined if there is none. */
  readonly unset: unknown;
  /** The number of the last object that had this field. */
  seenIn: number;
}

/** `column` must be a result of `columnFor`. */
export function valueTypeOf(column: DataType): ValueType {
  const type = new ValueType();
  if (column.kind === "object") {
    type.kind = "object";
    for (const [name, each] of column.fields) type.add(name, valueTypeOf(each));
  } else if ("item" in column) {
    type.kind = column.kind;
    type.item = valueTypeOf(column.item);
  } else type.leaf = leafOf(column)!;
  return type;
}

export function dataTypeOf({ kind, leaf, item, fields }: ValueType): DataType {
  if (kind === "leaf") return leaf.type;
  return kind === "object"
    ? { kind, fields: fields.map(({ name, type }) => [name, dataTypeOf(type)]) }
    : { kind, item: dataTypeOf(item!) };
}

/** A union of several types, and a record inside itself, become columns of JSON. Throws InvalidSchema. */
export function rowType(row: AvroType): ValueType {
  let columns = 0;
  const typeOf = (avro: AvroType, outer: readonly AvroType[]): ValueType => {
    if (outer.length >= valueDepthMax) {
      throw new InvalidSchema(`it is deeper than ${valueDepthMax} levels`);
    }
    const all = avro.kind === "union" ? avro.branches : [avro];
    const [own, other] = all.filter(({ kind }) => kind !== "null");
    const type = new ValueType();
    type.isNullable = all.some(({ kind }) => kind === "null");
    if (
      own?.kind === "record" && !other && !outer.includes(own) &&
      own.fields.length > 0
    ) {
      type.kind = "object";
      for (const field of own.fields) {
        // Avro writes the default of bytes in a form of its own.
        const hasBytes = JSON.stringify(
          field.type,
          (name, value) => name === "fields" ? undefined : value,
        ).includes('"kind":"bytes"');
        const unset = hasBytes && field.default !== null
          ? undefined
          : field.default;
        type.add(field.name, typeOf(field.type, [...outer, own]), unset);
      }
    } else if (own && "item" in own && !other) {
      type.kind = own.kind === "map" ? "map" : "list";
      type.item = typeOf(own.item, [...outer, own]);
    } else {
      if (++columns > parquetColumnsMax) {
        throw new InvalidSchema(
          `it has more than ${parquetColumnsMax} columns`,
        );
      }
      type.leaf = other ? jsonType : own ? leafType(own) : nullType;
    }
    return type;
  };
  const type = typeOf(row, []);
  if (type.kind === "object") return type;
  throw new InvalidSchema("for Parquet, it must be a record with fields");
}

function leafType(avro: AvroType): LeafType {
  const type = avroLeafType(avro);
  // Each value has its own scale, so only a text holds all of them.
  if (type.kind === "bigDecimal") return jsonType;
  const leaf = leafOf(basicType(type));
  if (leaf) return leaf;
  throw new InvalidSchema(
    `for Parquet, a decimal must have at most ${columnDigitsMax} digits`,
  );
}
