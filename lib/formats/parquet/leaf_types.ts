/** The types of the single values that are written to Parquet. */
import type { ByteWriter } from "../../data/byte_writer.ts";
import type { DataType, Numbers, TimeType } from "../../table/data_type.ts";
import { inferredDigitsMax } from "../../table/limits.ts";
import { Misfit } from "../misfit.ts";
import { hasText, timeOf } from "../times.ts";
import {
  booleanOf,
  bytesOf,
  decimalOf,
  floatOf,
  hexBytes,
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

const hexType: LeafType = {
  type: { kind: "bytes", isHex: true },
  physical: Physical.Bytes,
  encode(value, out) {
    const bytes = typeof value === "string" && hexBytes(value);
    if (!bytes) throw Misfit.of("must be hex text with \\x", value);
    out.raw(bytes);
  },
};

export const longType: LeafType = integerType(64);
export const doubleType: LeafType = floatType(64);

const plainTypes = new Map(
  [
    ...[booleanType, stringType, jsonType, bytesType],
    ...[integerType(32), longType, floatType(32), doubleType],
  ].map((leaf) => [leaf.type.kind, leaf]),
);

/** `type` must be a result of `basicType`. Undefined unless it is the type of a single value. */
export function leafOf(type: DataType): LeafType | undefined {
  if (type.kind === "time") return timeType(type);
  return type.kind === "decimal"
    ? decimalLeaf(type.digits + type.scale, type.scale)
    : plainTypes.get(type.kind);
}

/**
 * As `leafOf`, for a type that the user has not chosen. A function may have changed the field since the
 * source, so the result refuses a value that it would round or read as another kind.
 */
export function exactLeafOf(type: DataType): LeafType | undefined {
  if (type.kind === "bytes" && type.isHex) return hexType;
  const leaf = leafOf(type);
  const isNumeric = /^(int|long|decimal|float|double)$/.test(type.kind);
  if (!leaf || !isNumeric && type.kind !== "time") return leaf;
  return {
    ...leaf,
    encode(value, out) {
      const rule = type.kind === "time"
        ? timeRule(value, type)
        : numberRule(value, type);
      if (rule) throw Misfit.of(rule, value);
      leaf.encode(value, out);
    },
  };
}

/** The first type that changes no value. */
export function numberType({ scale, isInteger, isDouble }: Numbers): LeafType {
  if (isInteger) return longType;
  return isDouble ? doubleType : decimalLeaf(inferredDigitsMax, scale);
}

/** A source gives a number only for a time that has no text. */
function timeRule(value: unknown, time: TimeType): string | undefined {
  return typeof value === "number" && hasText(value, time)
    ? "must be a time as a text"
    : undefined;
}

function numberRule(value: unknown, { kind }: DataType): string | undefined {
  if (typeof value === "string") {
    return /^(NaN|-?Infinity)$/.test(value) ? undefined : "must be a number";
  }
  if (kind !== "float" || typeof value !== "number") return undefined;
  // The text of a float differs from it by less than its last digit.
  const float = Math.fround(value);
  const [digits, exponent] = Math.abs(value).toExponential().split("e");
  const unit = 10 ** (Number(exponent) - Math.max(0, digits!.length - 2));
  return float === value || Math.abs(value - float) < unit
    ? undefined
    : "must have no more digits than a float of 32 bits";
}

function floatType(bits: 32 | 64): LeafType {
  return {
    type: { kind: bits === 32 ? "float" : "double" },
    physical: bits === 32 ? Physical.Float : Physical.Double,
    encode: (value, out) => writeIeee(out, floatOf(value, bits), bits),
  };
}

function integerType(bits: 32 | 64): LeafType {
  return {
    type: { kind: bits === 32 ? "int" : "long" },
    physical: bits === 32 ? Physical.Int32 : Physical.Int64,
    encode: (value, out) => writeCount(out, integerOf(value, bits), bits),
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
