/** Turns the schema in a Parquet footer into a tree with the shape of the rows' JSON. */
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { scanJson } from "../../../../core/records/json/json_scan.ts";
import {
  type DataType,
  decimalType,
  type TimeType,
} from "../../column_types/data_type.ts";
import { type ByteReader, tooDeep } from "../byte_reader.ts";
import {
  decimalText,
  signedInteger,
  writeBytes,
  writeDouble,
  writeFloat,
  writeInteger,
  writeString,
  writeUuidText,
} from "../json_values.ts";
import {
  decimalDigitsMax,
  parquetColumnsMax,
  valueDepthMax,
} from "../limits.ts";
import { Misfit } from "../misfit.ts";
import { writeTime } from "../times.ts";
import {
  Converted,
  Logical,
  Physical,
  Repetition,
  writerName,
} from "./codes.ts";
import type { Struct } from "./thrift.ts";

/** Appends the JSON of a plain value. Throws a Misfit. */
type WriteValue = (
  out: ByteWriter,
  source: ByteReader,
  start: number,
  end: number,
) => unknown;

export interface Leaf {
  readonly path: string;
  readonly physical: number;
  /** The bytes of each value, or zero if they vary. */
  readonly width: number;
  readonly defined: number;
  readonly repeated: number;
  readonly write: WriteValue;
  readonly type: DataType;
}

/** A value is null if its definition level is below `defined`. It has the leaves `from` to before `to`. */
export type Shape =
  & { readonly defined: number; readonly from: number; readonly to: number }
  & (
    | { readonly kind: "leaf" }
    | {
      readonly kind: "object";
      readonly names: readonly string[];
      readonly members: readonly Shape[];
    }
    /** A level of `defined` stands for no items. A repetition level of `repeated` begins the next item. */
    | {
      readonly kind: "list";
      readonly repeated: number;
      readonly item: Shape;
      readonly key?: Shape;
    }
  );

interface Element {
  readonly fields: Struct;
  readonly name: string;
  readonly repetition: number;
  readonly children: readonly Element[];
}

export function isOwnFooter(footer: Struct): boolean {
  return footer.has(6) && footer.text(6) === writerName;
}

/** Other programs leave the byte order mark of a CSV file in a name. It stays only if it tells two fields apart. */
function withoutMarks(siblings: readonly Element[]): Element[] {
  const names = new Set(siblings.map(({ name }) => name));
  return siblings.map((element) => {
    const name = element.name.replace(/^\uFEFF/, "");
    return names.has(name) ? element : { ...element, name };
  });
}

/** Throws a Misfit. */
export function fileSchema(
  footer: Struct,
): { readonly row: Shape; readonly leaves: readonly Leaf[] } {
  const list = footer.structs(2), isOwn = isOwnFooter(footer);
  let next = 0;
  const elementAt = (depth: number): Element => {
    const fields = list[next++], children: Element[] = [];
    if (!fields) throw new Misfit("has an incomplete schema");
    // A list takes two levels.
    if (depth > 2 * valueDepthMax) throw tooDeep();
    for (let n = fields.count(5, 0); n > 0; n--) {
      children.push(elementAt(depth + 1));
    }
    return {
      fields,
      name: fields.text(4),
      repetition: fields.count(3, 0),
      children: isOwn ? children : withoutMarks(children),
    };
  };
  const root = elementAt(0), leaves: Leaf[] = [];
  if (next < list.length || next === 1) {
    throw new Misfit("has an invalid schema");
  }

  const field = (
    element: Element,
    defined: number,
    repeated: number,
    outer: string,
  ): Shape => {
    const path = outer ? `${outer}.${element.name}` : element.name;
    if (element.repetition !== Repetition.Repeated) {
      return value(
        element,
        defined + Math.sign(element.repetition),
        repeated,
        path,
      );
    }
    return listOf(
      value(element, defined + 1, repeated + 1, path),
      defined,
      repeated + 1,
    );
  };
  const value = (
    element: Element,
    defined: number,
    repeated: number,
    path: string,
  ): Shape => {
    const { fields, children, name } = element,
      from = leaves.length,
      [inner] = children;
    if (!inner) {
      if (from === parquetColumnsMax) {
        throw new Misfit(`has more than ${from} columns`);
      }
      leaves.push({ path, defined, repeated, ...leafType(fields) });
      return { kind: "leaf", defined, from, to: from + 1 };
    }
    if (children.length === 1 && inner.repetition === Repetition.Repeated) {
      const parts = () =>
        inner.children.map((each) =>
          field(each, defined + 1, repeated + 1, path)
        );
      const logical = logicalOf(fields), count = inner.children.length;
      if (logical === Logical.Map && count === 2) {
        const [key, item] = parts() as [Shape, Shape];
        if (key.kind === "leaf") {
          return { ...listOf(item, defined, repeated + 1, key), from };
        }
        const entry = {
          kind: "object",
          names: ["key", "value"],
          members: [key, item],
          defined: defined + 1,
          from,
          to: item.to,
        } as const;
        return listOf(entry, defined, repeated + 1);
      }
      if (logical === Logical.List || logical === Logical.Map) {
        // In the lists of old writers, the repeated group is the item itself.
        const isWrapper = count === 1 &&
          inner.children[0]!.repetition !== Repetition.Repeated &&
          inner.name !== "array" && inner.name !== `${name}_tuple`;
        return listOf(
          isWrapper
            ? parts()[0]!
            : value(inner, defined + 1, repeated + 1, path),
          defined,
          repeated + 1,
        );
      }
    }
    const members = children.map((each) =>
      field(each, defined, repeated, path)
    );
    const names = children.map(({ name }) => name);
    return { kind: "object", names, members, defined, from, to: leaves.length };
  };
  return { row: value(root, 0, 0, ""), leaves };
}

function listOf(
  item: Shape,
  defined: number,
  repeated: number,
  key?: Shape,
): Shape {
  return {
    kind: "list",
    item,
    defined,
    repeated,
    from: item.from,
    to: item.to,
    ...key && { key },
  };
}

const logicalByConverted = new Map<number | undefined, number>([
  [Converted.Utf8, Logical.String],
  [Converted.Map, Logical.Map],
  [Converted.MapEntry, Logical.Map],
  [Converted.List, Logical.List],
  [Converted.Enum, Logical.Enum],
  [Converted.Decimal, Logical.Decimal],
  [Converted.Date, Logical.Date],
  [Converted.Json, Logical.Json],
]);

function logicalOf(fields: Struct): number | undefined {
  return fields.has(10)
    ? fields.struct(10).choice
    : logicalByConverted.get(fields.integer(6));
}

function leafType(fields: Struct): Omit<Leaf, "path" | "defined" | "repeated"> {
  const physical = fields.count(1);
  const width = physical === Physical.Fixed
    ? fields.count(2) || undefined
    : [1, 4, 8, 12, 4, 8, 0][physical];
  if (width === undefined) throw Misfit.of("has an invalid type", physical);
  const write = writerOf(fields, physical, width);
  return { physical, width, write, type: dataTypeOf(fields, physical, width) };
}

function dataTypeOf(fields: Struct, physical: number, width: number): DataType {
  const logical = logicalOf(fields);
  if (physical === Physical.Boolean) return { kind: "boolean" };
  if (physical === Physical.Float) return { kind: "float" };
  if (physical === Physical.Double) return { kind: "double" };
  // Spark writes microseconds, and nanoseconds would not reach the year 9999.
  if (physical === Physical.Int96) {
    return { kind: "time", form: "instant", digits: 6 };
  }
  if (logical === Logical.Null) return { kind: "null" };
  if (logical === Logical.Decimal) {
    const precision = fields.has(10)
      ? fields.struct(10).struct(logical).integer(2)
      : fields.integer(8);
    return precision
      ? decimalType(precision, scaleIn(fields))
      : { kind: "bigDecimal" };
  }
  if (physical === Physical.Int32 || physical === Physical.Int64) {
    const time = timeIn(fields);
    if (time) return { kind: "time", ...time };
    const kind = width === 4 ? narrowKindIn(fields) : "long";
    return { kind: isUnsignedIn(fields) ? `u${kind}` : kind };
  }
  if (logical === Logical.Json) return { kind: "json" };
  if (logical === Logical.Float16 && width === 2) return { kind: "float" };
  if (logical === Logical.Uuid && width === 16) return { kind: "uuid" };
  const isText = logical === Logical.String || logical === Logical.Enum;
  return { kind: isText ? "string" : "bytes" };
}

/** The Julian day of 1970-01-01. */
const epochDay = 2_440_588;

function writerOf(fields: Struct, physical: number, width: number): WriteValue {
  const logical = logicalOf(fields);
  switch (physical) {
    case Physical.Boolean:
      return (out, { bytes }, at) => out.text(bytes[at] ? "true" : "false");
    case Physical.Float:
      return (out, { view }, at) => writeFloat(out, view.getFloat32(at, true));
    case Physical.Double:
      return (out, { view }, at) => writeDouble(out, view.getFloat64(at, true));
    case Physical.Int96:
      return (out, { view }, at) => {
        const days = BigInt(view.getInt32(at + 8, true) - epochDay);
        const nanos = days * 86_400_000_000_000n + view.getBigInt64(at, true);
        writeTime(out, nanos, { form: "instant", digits: 9 });
      };
    case Physical.Int32:
    case Physical.Int64:
      return integerWriter(fields, width);
  }
  if (logical === Logical.String || logical === Logical.Enum) {
    return writeString;
  }
  if (logical === Logical.Decimal) {
    const scale = scaleIn(fields);
    return (out, { bytes }, start, end) =>
      out.text(decimalText(signedInteger(bytes, start, end), scale));
  }
  if (logical === Logical.Json) {
    return (out, source, start, end) =>
      scanJson(source.view, start, end)
        ? out.range(source.view, start, end)
        : writeString(out, source, start, end);
  }
  if (logical === Logical.Uuid && width === 16) {
    return (out, { bytes }, at) => writeUuidText(out, bytes, at);
  }
  if (logical === Logical.Float16 && width === 2) {
    return (out, { view }, at) => writeDouble(out, view.getFloat16(at, true));
  }
  return (out, { bytes }, start, end) =>
    writeBytes(out, bytes.subarray(start, end));
}

/** The converted types count from UINT_8 to UINT_64, and then from INT_8 to INT_64. */
function narrowKindIn(fields: Struct): "tiny" | "short" | "int" {
  const place = (fields.integer(6) ?? 0) - Converted.Uint8;
  const bits = logicalOf(fields) === Logical.Integer
    ? fields.struct(10).struct(Logical.Integer).integer(1)
    : place >= 0 && place < 8 && 8 << place % 4;
  return bits === 8 ? "tiny" : bits === 16 ? "short" : "int";
}

function isUnsignedIn(fields: Struct): boolean {
  const converted = fields.integer(6) ?? -1;
  return logicalOf(fields) === Logical.Integer
    ? !fields.struct(10).struct(Logical.Integer).flag(2, true)
    : converted >= Converted.Uint8 && converted <= Converted.Uint64;
}

function integerWriter(fields: Struct, width: number): WriteValue {
  const logical = logicalOf(fields), isUnsigned = isUnsignedIn(fields);
  const read = (view: DataView, at: number): number | bigint => {
    const high = isUnsigned
      ? view.getUint32(at + width - 4, true)
      : view.getInt32(at + width - 4, true);
    if (width === 4) return high;
    if (Math.abs(high) < 2 ** 21) {
      return high * 2 ** 32 + view.getUint32(at, true);
    }
    return isUnsigned
      ? view.getBigUint64(at, true)
      : view.getBigInt64(at, true);
  };
  const time = timeIn(fields);
  if (time) return (out, { view }, at) => writeTime(out, read(view, at), time);
  const scale = logical === Logical.Decimal ? scaleIn(fields) : 0;
  return scale === 0
    ? (out, { view }, at) => writeInteger(out, read(view, at))
    : (out, { view }, at) => out.text(decimalText(read(view, at), scale));
}

function timeIn(fields: Struct): TimeType | undefined {
  const logical = logicalOf(fields), converted = fields.integer(6) ?? -1;
  if (logical === Logical.Date) return { form: "date", digits: 0 };
  if (logical === Logical.Time || logical === Logical.Timestamp) {
    const type = fields.struct(10).struct(logical);
    const digits = ([3, 6, 9] as const)[type.struct(2).choice! - 1];
    const form = logical === Logical.Time
      ? "clock"
      : type.flag(1, true)
      ? "instant"
      : "local";
    return digits && { form, digits };
  }
  if (
    converted < Converted.TimeMillis || converted > Converted.TimestampMicros
  ) return undefined;
  return {
    form: converted < Converted.TimestampMillis ? "clock" : "instant",
    digits: converted % 2 ? 3 : 6,
  };
}

function scaleIn(fields: Struct): number {
  const scale = fields.has(10)
    ? fields.struct(10).struct(Logical.Decimal).count(1)
    : fields.count(7, 0);
  if (scale <= decimalDigitsMax) return scale;
  throw new Misfit(`has a decimal of more than ${decimalDigitsMax} digits`);
}
