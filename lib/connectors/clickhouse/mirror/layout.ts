/**
 * The tables of a ClickHouse mirror. The server wraps or rounds a value that its column cannot hold, so
 * the mirror checks each one. A `String` holds every value, with the text that the narrower type has too.
 */
import type {
  SourceColumn,
  SourceTable,
} from "../../../core/records/table_change.ts";
import { targetName } from "../../shared/mirror/options.ts";
import { booleanText } from "../../shared/mirror/versions/store.ts";
import {
  type ByType,
  type DataType,
  decimalType,
  entryFor,
  fitsDigits,
  type IntegerKind,
  integers,
  isFloat,
  isInteger,
  isNumeric,
} from "../../shared/column_types/data_type.ts";
import { withoutZeros } from "../../shared/column_types/number_text.ts";
import { columnType } from "../../shared/column_types/postgres_types.ts";
import { asDecimal, joined } from "../../shared/column_types/widening.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import { floatKeeps } from "../../shared/sql/precision.ts";

export const versionColumn = "_conveyor_version";
export const deletedColumn = "_conveyor_deleted";

const timeType = "DateTime64(6, 'UTC')";
const types: ByType<string> = {
  boolean: "Bool",
  short: "Int16",
  int: "Int32",
  long: "Int64",
  float: "Float32",
  double: "Float64",
  uuid: "UUID",
  date: "Date32",
  local: timeType,
  instant: timeType,
};
const numberKinds: Readonly<Record<string, IntegerKind | "float" | "double">> =
  {
    ...{ Int8: "tiny", Int16: "short", Int32: "int", Int64: "long" },
    ...{ UInt8: "utiny", UInt16: "ushort", UInt32: "uint", UInt64: "ulong" },
    ...{ Float32: "float", Float64: "double" },
  };
const decimalDigitsMax = 76;
/** For a decimal without a precision. The product of two values of the first type still has 20 whole digits. */
const plainDecimals = ["Decimal(38, 9)", "Decimal(76, 38)"];

export function targetOf(
  options: { readonly table: string },
  table: TableName,
): string {
  return targetName(options.table || "{{schema}}_{{table}}", table);
}

/**
 * The type without `Nullable`. A new type for a key moves all rows, so its integers are wide from the start.
 * A float and a decimal without a scale have several texts for one value, so a key has neither type.
 */
export function typeOf(
  column: SourceColumn,
  isKey: boolean,
  keepsText = false,
): string {
  const type = columnType(column);
  const wasText = isKey
    ? !isInteger(type) && type.kind !== "uuid"
    : type.kind === "bigDecimal";
  if (keepsText && wasText) return "String";
  if (type.kind === "bigDecimal") return isKey ? "Int64" : plainDecimals[0]!;
  if (isKey && isInteger(type)) return "Int64";
  return isKey && isFloat(type) ? "String" : nameOf(type);
}

/** The types for a column that has values already. The best is first. */
export function typesToTry(
  column: SourceColumn,
  keepsText: boolean,
): readonly string[] {
  return columnType(column).kind === "bigDecimal" && !keepsText
    ? plainDecimals
    : [typeOf(column, false, keepsText)];
}

/** The type for a column that does not hold these texts. A decimal gets more digits while that helps. */
export function widerType(
  found: string,
  column: SourceColumn | undefined,
  texts: readonly string[],
): string {
  const kind = column && columnType(column).kind;
  if (!found.startsWith("Decimal") || !/decimal$/i.test(kind ?? "")) {
    return "String";
  }
  return nameOf(texts.reduce((type: DataType, text) => {
    const [, whole, fraction = ""] =
      /^-?(0|[1-9]\d*)(?:\.(\d+))?$/.exec(withoutZeros(text)) ?? [];
    const { length: scale } = fraction;
    return joined(
      type,
      whole ? decimalType(whole.length + scale, scale) : { kind: "mixed" },
    );
  }, numberNamed(found)));
}

/** The condition that a value keeps its text in this type. A float may get other digits. */
export function fitCondition(value: string, type: string): string {
  const cast = `accurateCastOrNull(toString(${value}), ${literal(type)})`;
  if (type.startsWith("Float")) return `(${cast} IS NOT NULL)`;
  const text = type.startsWith("Decimal")
    ? `replaceRegexpOne(toString(${value}), '([.][0-9]*[1-9])0+$|[.]0+$', '\\\\1')`
    : `toString(${value})`;
  return `ifNull(toString(${cast}) = ${text}, 0)`;
}

export function modification(
  name: string,
  found: string,
  inner: string,
): string {
  const type = found.includes("Nullable(") ? `Nullable(${inner})` : inner;
  return `MODIFY COLUMN ${identifier(name)} ${type}`;
}

/** What follows the name in the server's CREATE statement of a table, with another name and type for one column. */
export function withColumn(
  creation: string,
  [from, fromType]: readonly [name: string, type: string],
  [to, toType]: readonly [name: string, type: string],
): string {
  const word = /'(?:[^'\\]|\\.)*'|`(?:[^`\\]|\\.)*`|\w+\(?|\(/gs;
  const start = creation.matchAll(word).find(([text]) => text === "(")!.index;
  return creation.slice(start)
    .replace(
      `${identifier(from)} ${fromType}`,
      () => `${identifier(from)} ${toType}`,
    )
    .replace(
      word,
      (text) =>
        text === from || text === identifier(from) ? identifier(to) : text,
    );
}

/** The text that `toString` gives for the value. A float can have other digits for the same number. */
export function storedText(column: SourceColumn, text: string): string {
  const type = columnType(column);
  if (type.kind === "boolean") return booleanText(text);
  if (entryFor(types, type) === timeType) {
    const [, day, time, fraction = ""] =
      /^(\d{4}-\d\d-\d\d)[T ]([\d:]{8})(?:\.(\d{1,6}))?(?:Z|\+00)?$/.exec(
        text,
      ) ?? [];
    return day ? `${day} ${time}.${fraction.padEnd(6, "0")}` : text;
  }
  return type.kind === "decimal" && fitsDigits(type, decimalDigitsMax)
    ? withoutZeros(text)
    : text;
}

export function createStatement(
  table: string,
  { columns, key }: SourceTable,
  keepsText: boolean,
): string {
  const lines = columns.map((column) => {
    const isKey = key.includes(column[0]),
      type = typeOf(column, isKey, keepsText);
    return `${identifier(column[0])} ${isKey ? type : `Nullable(${type})`}`;
  });
  return `CREATE TABLE IF NOT EXISTS ${table} (${
    lines.join(", ")
  }, ${versionColumn} UInt128, ${deletedColumn} UInt8, ` +
    `INDEX _conveyor_latest ${versionColumn} TYPE minmax GRANULARITY 16) ` +
    `ENGINE = ReplacingMergeTree(${versionColumn}, ${deletedColumn}) ORDER BY (${
      key.map(identifier).join(", ")
    })`;
}

/** A type without the wrappers that leave its values as they are. */
export function innerType(type: string): string {
  return type.replace(/^LowCardinality\((.*)\)$/, "$1")
    .replace(/^Nullable\((.*)\)$/, "$1");
}

/** The narrowest type that holds the values of both. */
export function commonType(found: string, wanted: string): string {
  if (found === wanted) return found;
  return nameOf(joined(numberNamed(found), numberNamed(wanted)));
}

/** Returns a test for the stored texts that a type holds. Undefined for a type that may change a value. */
export function holderOf(
  type: string,
): ((text: string) => boolean) | undefined {
  const number = numberNamed(type);
  const { bits, isSigned } = entryFor(integers, number) ?? {};
  if (bits) {
    return (text) =>
      /^(0|-?[1-9]\d*)$/.test(text) &&
      BigInt[isSigned ? "asIntN" : "asUintN"](bits, BigInt(text)) ===
        BigInt(text);
  }
  const { digits, scale } = asDecimal(number) ?? {};
  const pattern = digits === undefined ? patterns.get(type) : new RegExp(
    `^-?0?\\d{0,${digits}}(?<=\\d)(\\.(?=\\d)\\d{0,${scale}}0*)?$`,
  );
  return pattern && ((text) => pattern.test(text));
}

/** The same for a type that the user has chosen. It can be of another kind than the source's column. */
export function chosenHolderOf(
  type: string,
  column: SourceColumn,
  isKey: boolean,
): (text: string) => boolean {
  const from = columnType(column), holds = holderOf(type)!;
  if (!isKey && isFlag(type, column)) return (text) => /^[01]$/.test(text);
  if (!/^(Float|Decimal)/.test(type)) return holds;
  return (text) =>
    isNumeric(from) && holds(text) &&
    (type.startsWith("Decimal") || floatKeeps(text, type === "Float32"));
}

/** True if the target has a `Bool` for the 0 and 1 of the source. */
export function isFlag(
  type: string,
  column: SourceColumn | undefined,
): boolean {
  return type === "Bool" && column !== undefined &&
    isInteger(columnType(column));
}

const day = String.raw`(19|2[0-2])\d\d-\d\d-\d\d`;
const float = /^(-?\d+(\.\d+)?(e[-+]?\d+)?|NaN|nan|-?Infinity|-?inf)$/;
const patterns = new Map([
  ["String", /^/],
  ["Bool", /^(true|false)$/],
  ["Float32", float],
  ["Float64", float],
  ["UUID", /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/],
  ["Date32", new RegExp(`^${day}$`)],
  [timeType, new RegExp(`^${day} [\\d:]{8}\\.\\d{6}$`)],
]);

export function identifier(name: string): string {
  return `\`${name.replace(/[`\\]/g, "\\$&")}\``;
}

export function literal(text: string): string {
  return `'${text.replace(/['\\]/g, "\\$&")}'`;
}

function nameOf(type: DataType): string {
  return type.kind === "decimal" && fitsDigits(type, decimalDigitsMax)
    ? `Decimal(${type.digits + type.scale}, ${type.scale})`
    : entryFor(types, type) ?? "String";
}

/** The result is "mixed" unless ClickHouse's type is a number of the model. */
function numberNamed(name: string): DataType {
  const [, size, scale] = /^Decimal\((\d+), (\d+)\)$/.exec(name) ?? [];
  if (size) return decimalType(Number(size), Number(scale));
  return { kind: numberKinds[name] ?? "mixed" };
}
