/** The types of the columns that are written to Parquet, and how an Avro schema maps to them. */
import type { ByteWriter } from "../../data/byte_writer.ts";
import type { AvroType } from "../avro/schema.ts";
import { parquetColumnsMax, valueDepthMax } from "../limits.ts";
import { InvalidSchema, Misfit } from "../misfit.ts";
import { timeOf, type TimeType } from "../times.ts";
import {
  booleanOf,
  bytesOf,
  decimalOf,
  floatOf,
  integerOf,
  signedBytes,
  stringOf,
  writeIeee,
} from "../typed_values.ts";
import { Converted, Logical, Physical } from "./codes.ts";
import type { Fields } from "./thrift.ts";

export interface LeafType {
  readonly physical: number;
  /** The further fields of its element in the schema. */
  readonly element?: Fields;
  /** Appends the plain bytes without their length. Throws a Misfit. */
  readonly encode: (value: unknown, out: ByteWriter) => unknown;
}

/** The type of a value. In an inferred schema, "null" can become any kind, and an object gets more fields. */
export class ValueType {
  kind: "null" | "leaf" | "number" | "object" | "list" | "map" = "null";
  isNullable = true;
  leaf: LeafType = nullType;
  item: ValueType | undefined;
  readonly fields: Field[] = [];
  readonly indexes = new Map<string, number>();
  /** For "number": what all values so far have in common. */
  numbers: Numbers = { digits: 0, scale: 0, isInteger: true, isDouble: true };

  add(name: string, type: ValueType, unset?: unknown): number {
    const json = new TextEncoder().encode(JSON.stringify(name).slice(1, -1));
    this.indexes.set(name, this.fields.length);
    return this.fields.push({ name, json, type, unset, seenIn: 0 }) - 1;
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

export interface Numbers {
  /** The most digits before the point, and after it. */
  readonly digits: number;
  readonly scale: number;
  /** True if an int64 holds each value, and if a double does. */
  readonly isInteger: boolean;
  readonly isDouble: boolean;
}

/** More digits would be too many for DuckDB and Spark. */
export const inferredDigitsMax = 38;

/** The first type that changes no value, if there is one. */
export function numberType(
  { digits, scale, isInteger, isDouble }: Numbers,
): LeafType | undefined {
  if (isInteger) return longType;
  if (isDouble) return doubleType;
  return digits + scale <= inferredDigitsMax
    ? decimalType(inferredDigitsMax, scale)
    : undefined;
}

const nullType: LeafType = {
  physical: Physical.Int32,
  element: { 10: { [Logical.Null]: {} } },
  encode(value) {
    throw Misfit.of("must be null", value);
  },
};

export const booleanType: LeafType = {
  physical: Physical.Boolean,
  encode: (value, out) => out.byte(Number(booleanOf(value))),
};

export const stringType: LeafType = {
  physical: Physical.Bytes,
  element: { 6: Converted.Utf8, 10: { [Logical.String]: {} } },
  encode: (value, out) => out.text(stringOf(value)),
};

export const jsonType: LeafType = {
  physical: Physical.Bytes,
  element: { 6: Converted.Json, 10: { [Logical.Json]: {} } },
  encode: (value, out) => out.text(JSON.stringify(value)),
};

export const longType: LeafType = integerType(64);
export const doubleType: LeafType = floatType(64);

function floatType(bits: 32 | 64): LeafType {
  return {
    physical: bits === 32 ? Physical.Float : Physical.Double,
    encode: (value, out) => writeIeee(out, floatOf(value, bits), bits),
  };
}

function integerType(bits: 32 | 64, time?: TimeType): LeafType {
  return {
    physical: bits === 32 ? Physical.Int32 : Physical.Int64,
    ...time && { element: timeElement(time) },
    encode(value, out) {
      const count = time && typeof value === "string"
        ? timeOf(value, time)
        : integerOf(value, bits);
      out.reserve(8);
      out.view.setBigInt64(out.length, BigInt(count), true);
      out.length += bits >> 3;
    },
  };
}

function timeElement({ form, digits }: TimeType): Fields {
  if (form === "date") return { 6: Converted.Date, 10: { [Logical.Date]: {} } };
  const isOld = form === "instant" && digits < 9;
  return {
    6: isOld ? Converted.TimestampMillis + digits / 3 - 1 : undefined,
    10: {
      [form === "clock" ? Logical.Time : Logical.Timestamp]: {
        1: form === "instant",
        2: { [digits / 3]: {} },
      },
    },
  };
}

function decimalType(precision: number, scale: number): LeafType {
  const size = signedBytes(10n ** BigInt(precision) - 1n).length;
  return {
    physical: Physical.Fixed,
    element: {
      2: size,
      6: Converted.Decimal,
      7: scale,
      8: precision,
      10: { [Logical.Decimal]: { 1: scale, 2: precision } },
    },
    encode: (value, out) =>
      out.raw(signedBytes(decimalOf(value, precision, scale), size)),
  };
}

/** Arrow's limit. */
const givenDigitsMax = 76;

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
      type.kind = "leaf";
      type.leaf = other ? jsonType : own ? leafType(own) : nullType;
    }
    return type;
  };
  const type = typeOf(row, []);
  if (type.kind === "object") return type;
  throw new InvalidSchema("for Parquet, it must be a record with fields");
}

function leafType(avro: AvroType): LeafType {
  switch (avro.kind) {
    case "boolean":
      return booleanType;
    case "string":
    case "enum":
      return stringType;
    case "float":
    case "double":
      return floatType(avro.kind === "float" ? 32 : 64);
    case "int":
    case "long":
      return integerType(avro.kind === "int" ? 32 : 64, avro.time);
    case "bytes": {
      if (!avro.decimal) {
        return {
          physical: Physical.Bytes,
          encode: (value, out) => out.raw(bytesOf(value)),
        };
      }
      const { precision, scale } = avro.decimal;
      if (precision <= givenDigitsMax) return decimalType(precision, scale);
      throw new InvalidSchema(
        `for Parquet, a decimal must have at most ${givenDigitsMax} digits, found ${precision}`,
      );
    }
    default:
      return jsonType;
  }
}
