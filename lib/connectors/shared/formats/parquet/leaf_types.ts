/** The types of the single values that are written to Parquet. */
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";
import {
  type DataType,
  type IntegerKind,
  integers,
  type TimeType,
} from "../../column_types/data_type.ts";
import { Misfit } from "../misfit.ts";
import { timeOf } from "../times.ts";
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
  readonly type: DataType;
  readonly physical: number;
  /** The further fields of its element in the schema. */
  readonly element?: Fields;
  /** For an integer. `end` is too large. */
  readonly range?: { readonly min: number; readonly end: number };
  /** Appends the plain bytes without their length. Throws a Misfit. */
  readonly encode: (value: unknown, out: ByteWriter) => unknown;
}

export const nullType: LeafType = {
  type: { kind: "null" },
  physical: Physical.Int32,
  element: { 10: { [Logical.Null]: {} } },
  encode(value) {
    throw Misfit.of("must be null", value);
  },
};

export const booleanType: LeafType = {
  type: { kind: "boolean" },
  physical: Physical.Boolean,
  encode: (value, out) => out.byte(Number(booleanOf(value))),
};

export const stringType: LeafType = {
  type: { kind: "string" },
  physical: Physical.Bytes,
  element: { 6: Converted.Utf8, 10: { [Logical.String]: {} } },
  encode: (value, out) => out.text(stringOf(value)),
};

export const jsonType: LeafType = {
  type: { kind: "json" },
  physical: Physical.Bytes,
  element: { 6: Converted.Json, 10: { [Logical.Json]: {} } },
  encode: (value, out) => out.text(JSON.stringify(value)),
};

const bytesType: LeafType = {
  type: { kind: "bytes" },
  physical: Physical.Bytes,
  encode: (value, out) => out.raw(bytesOf(value)),
};

const uuidType: LeafType = {
  type: { kind: "uuid" },
  physical: Physical.Fixed,
  element: { 2: 16, 10: { [Logical.Uuid]: {} } },
  encode: (value, out) =>
    out.raw(Uint8Array.fromHex(stringOf(value).replaceAll("-", ""))),
};

const plainTypes = new Map(
  [
    ...[nullType, booleanType, stringType, jsonType, bytesType, uuidType],
    ...(Object.keys(integers) as IntegerKind[]).map(integerType),
    ...[floatType(32), floatType(64)],
  ].map((leaf) => [leaf.type.kind, leaf]),
);

/** `type` must be a result of `columnFor`. Undefined unless it is the type of a single value. */
export function leafOf(type: DataType): LeafType | undefined {
  if (type.kind === "time") return timeType(type);
  if (type.kind === "bytes") return { ...bytesType, type };
  return type.kind === "decimal"
    ? decimalLeaf(type.digits + type.scale, type.scale)
    : plainTypes.get(type.kind);
}

function floatType(bits: 32 | 64): LeafType {
  return {
    type: { kind: bits === 32 ? "float" : "double" },
    physical: bits === 32 ? Physical.Float : Physical.Double,
    encode: (value, out) => writeIeee(out, floatOf(value, bits), bits),
  };
}

function integerType(kind: IntegerKind): LeafType {
  const { bits, isSigned } = integers[kind]!, stored = bits === 64 ? 64 : 32;
  const first = isSigned ? Converted.Int8 : Converted.Uint8;
  const end = 2 ** (isSigned ? bits - 1 : bits);
  return {
    type: { kind },
    range: { min: isSigned ? -end : 0, end },
    physical: stored === 32 ? Physical.Int32 : Physical.Int64,
    ...(!isSigned || bits < 32) && {
      element: {
        6: first + Math.log2(bits / 8),
        10: { [Logical.Integer]: { 1: { byte: bits }, 2: isSigned } },
      },
    },
    encode: (value, out) =>
      writeCount(out, integerOf(value, stored, !isSigned), stored),
  };
}

function timeType(time: DataType & TimeType): LeafType {
  const { form, digits } = time;
  const bits = form === "date" || form === "clock" && digits === 3 ? 32 : 64;
  const max = 2n ** BigInt(bits - 1) - 1n;
  const countOf = (text: string): bigint => {
    // PostgreSQL has these two times, and DuckDB reads them from the largest counts.
    if (text.endsWith("y") && form !== "clock" && /^-?infinity$/.test(text)) {
      return text === "infinity" ? max : -max;
    }
    const count = timeOf(text, time);
    if (BigInt.asIntN(bits, count) === count) return count;
    throw Misfit.of(
      "must be a time of the years 1678 to 2261, because it has nanoseconds",
      text,
    );
  };
  return {
    type: time,
    physical: bits === 32 ? Physical.Int32 : Physical.Int64,
    element: timeElement(time),
    encode: (value, out) =>
      writeCount(
        out,
        typeof value === "string" ? countOf(value) : integerOf(value, bits),
        bits,
      ),
  };
}

function writeCount(
  out: ByteWriter,
  count: number | bigint,
  bits: 32 | 64,
): void {
  out.reserve(8);
  out.view.setBigInt64(out.length, BigInt(count), true);
  out.length += bits >> 3;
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

function decimalLeaf(precision: number, scale: number): LeafType {
  const size = signedBytes(10n ** BigInt(precision) - 1n).length;
  return {
    type: { kind: "decimal", digits: precision - scale, scale },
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
