/**
 * Reads the event that describes a table before its rows. With `binlog_row_metadata=FULL` it has names,
 * signs, collations, labels and the key, so a source needs no history of schemas.
 */
import type { TableName } from "../../shared/contract/contract.ts";
import { oldTimesWords } from "../old_times.ts";
import { type Bytes, DamagedBinlog } from "./bytes.ts";

/** The numbers of the types in the binlog. */
export enum Type {
  Tiny = 1,
  Short = 2,
  Long = 3,
  Float = 4,
  Double = 5,
  LongLong = 8,
  Int24 = 9,
  Date = 10,
  Year = 13,
  Varchar = 15,
  Bit = 16,
  Timestamp = 17,
  Datetime = 18,
  Time = 19,
  CompressedBlob = 140,
  CompressedVarchar = 141,
  Vector = 242,
  Json = 245,
  Decimal = 246,
  Enum = 247,
  Set = 248,
  Blob = 252,
  Char = 254,
  Geometry = 255,
}

export interface MapColumn {
  name: string;
  readonly type: Type;
  /** Bytes of a `char` or `varchar`, bits of a `bit`, digits of a decimal or of the fraction of a time. */
  readonly length: number;
  readonly scale: number;
  /** A value has either `size` bytes, or starts with a length of `prefix` bytes. */
  readonly size: number;
  readonly prefix: number;
  isUnsigned: boolean;
  collation: number | undefined;
  labels: readonly Uint8Array[];
}

export interface TableMap extends TableName {
  /** Empty if a type is unknown. */
  readonly columns: readonly MapColumn[];
  /** The numbers of the columns of the primary key. */
  readonly key: readonly number[];
  /** Says why the values of the table cannot be read. */
  readonly fault: string | undefined;
  /** True if the fault is a time in MariaDB's old format. */
  readonly hasOldTimes?: boolean;
}

const oldTypes: Record<number, string> = {
  0: "DECIMAL before MySQL 5.0",
  7: "TIMESTAMP before MySQL 5.6",
  11: "TIME before MySQL 5.6",
  12: "DATETIME before MySQL 5.6",
};
const fixedSizes: Partial<Record<Type, number>> = {
  [Type.Tiny]: 1,
  [Type.Short]: 2,
  [Type.Int24]: 3,
  [Type.Long]: 4,
  [Type.LongLong]: 8,
  [Type.Year]: 1,
  [Type.Date]: 3,
};
const timeSizes = { [Type.Timestamp]: 4, [Type.Datetime]: 5, [Type.Time]: 3 };
const numbers = [
  ...[Type.Tiny, Type.Short, Type.Int24, Type.Long, Type.LongLong, Type.Year],
  ...[Type.Float, Type.Double, Type.Decimal],
];
const texts = [
  ...[Type.Char, Type.Varchar, Type.Blob, Type.Vector],
  ...[Type.CompressedBlob, Type.CompressedVarchar],
];

/** The bytes that hold up to nine digits of a decimal. */
export const digitBytes: readonly number[] = [0, 1, 1, 2, 2, 3, 3, 4, 4, 4];

export function decimalSize(precision: number, scale: number): number {
  if (precision < 1 || scale > precision) {
    throw new DamagedBinlog(`no decimal has the size ${precision},${scale}`);
  }
  const sizeOf = (digits: number): number =>
    4 * Math.floor(digits / 9) + digitBytes[digits % 9]!;
  return sizeOf(precision - scale) + sizeOf(scale);
}

/** `input` starts at the name of the database. */
export function readTableMap(input: Bytes, isMariaDb: boolean): TableMap {
  const nextName = (): string => input.text(input.uint(1) + 1).slice(0, -1);
  const schema = nextName(), name = nextName(), key: number[] = [];
  const types = input.take(input.packed()), sizes = input.part(input.packed());
  const columns: MapColumn[] = [];
  for (const type of types) {
    const column = readColumn(type, sizes);
    if (column) columns.push(column);
    else if (isMariaDb && type > 0 && type in oldTypes) {
      const fault = oldTimesWords([{ schema, name }]);
      return { schema, name, columns: [], key, fault, hasOldTimes: true };
    } else {
      const fault = `column ${columns.length + 1} has the unknown type ${
        oldTypes[type] ?? type
      }`;
      return { schema, name, columns: [], key, fault };
    }
  }
  // The columns that can be NULL.
  input.skip(types.length + 7 >> 3);
  while (input.hasMore) {
    const tag = input.uint(1);
    readMetadata(tag, input.part(input.packed()), columns, key, isMariaDb);
  }
  if (columns.length === 0 || key.some((n) => n >= columns.length)) {
    throw new DamagedBinlog(`the table ${schema}.${name} lacks a column`);
  }
  const fault = columns[0]!.name === ""
    ? "the server did not log the names of the columns, because binlog_row_metadata was not FULL"
    : undefined;
  return { schema, name, columns, key, fault };
}

function readColumn(type: Type, sizes: Bytes): MapColumn | undefined {
  const column = (size: number, prefix = 0, length = 0, scale = 0) => ({
    ...{ name: "", type, length, scale, size, prefix },
    ...{ isUnsigned: false, collation: undefined, labels: [] },
  });
  const upTo = (max: number, value = sizes.uint(1)): number => {
    if (value <= max) return value;
    throw new DamagedBinlog(`no column of type ${type} has the size ${value}`);
  };
  switch (type) {
    case Type.Float:
    case Type.Double:
      sizes.skip(1);
      return column(type === Type.Float ? 4 : 8);
    case Type.Decimal: {
      const precision = sizes.uint(1), scale = sizes.uint(1);
      return column(decimalSize(precision, scale), 0, precision, scale);
    }
    case Type.Bit: {
      const bits = upTo(64, sizes.uint(1) + 8 * sizes.uint(1));
      return column(bits + 7 >> 3, 0, bits);
    }
    case Type.Timestamp:
    case Type.Datetime:
    case Type.Time: {
      const digits = upTo(6);
      return column(timeSizes[type] + (digits + 1 >> 1), 0, digits);
    }
    case Type.Varchar:
    case Type.CompressedVarchar: {
      const length = sizes.uint(2);
      return column(0, length > 255 ? 2 : 1, length);
    }
    case Type.Char: {
      // The first byte has the real type, and two high bits of the length.
      const first = sizes.uint(1), length = (~first & 48) << 4 | sizes.uint(1);
      type = first | 48;
      if (type === Type.Char) return column(0, length > 255 ? 2 : 1, length);
      return type === Type.Enum || type === Type.Set
        ? column(upTo(8, length))
        : undefined;
    }
    case Type.Blob:
    case Type.CompressedBlob:
    case Type.Vector:
    case Type.Json:
    case Type.Geometry:
      return column(0, upTo(4));
    default:
      return type in fixedSizes ? column(fixedSizes[type]!) : undefined;
  }
}

/** Each field is about the columns of some types. Other fields do not change a value. */
function readMetadata(
  tag: number,
  field: Bytes,
  columns: readonly MapColumn[],
  key: number[],
  isMariaDb: boolean,
): void {
  const having = (types: readonly Type[]): MapColumn[] =>
    columns.filter(({ type }) => types.includes(type));
  const collated = having(
    tag >= 10
      ? [Type.Enum, Type.Set]
      : [...texts, ...isMariaDb ? [Type.Geometry] : []],
  );
  switch (tag) {
    case 1: {
      const signs = field.take();
      return having(numbers).forEach((column, n) => {
        column.isUnsigned = (signs[n >> 3]! & 128 >> (n & 7)) !== 0;
      });
    }
    case 2: // The usual collation, and the exceptions.
    case 10: {
      const usual = field.packed(), others = new Map<number, number>();
      while (field.hasMore) others.set(field.packed(), field.packed());
      return collated.forEach((it, n) => it.collation = others.get(n) ?? usual);
    }
    case 3:
    case 11:
      return collated.forEach((it) => it.collation = field.packed());
    case 4:
      return columns.forEach((it) => it.name = field.text(field.packed()));
    case 5:
    case 6:
      return having([tag === 5 ? Type.Set : Type.Enum]).forEach((column) => {
        const labels: Uint8Array[] = column.labels = [];
        for (let left = field.packed(); left > 0; left--) {
          labels.push(field.take(field.packed()).slice());
        }
      });
    case 8:
    case 9: // Each column has the length of its prefix.
      while (field.hasMore) {
        key.push(field.packed());
        if (tag === 9) field.packed();
      }
  }
}
