// Pure: no I/O, no clock, no randomness.
/**
 * Maps PostgreSQL's types into the model and back. No other file takes their names apart. The names are
 * those of `format_type`, and a mirror stores its columns in this form for any source.
 */
import type { SourceColumn } from "../../../core/records/table_change.ts";
import {
  type ByType,
  type DataType,
  decimalType,
  entryFor,
  fitsDigits,
  innermost,
  type TimeType,
} from "./data_type.ts";

/** Digits of a `numeric` with a precision in PostgreSQL. A decimal with more gets a column without one. */
const numericPrecisionMax = 1_000;

/** Each type has its id in the catalog. */
const builtIn: readonly (readonly [name: string, id: number, DataType])[] = [
  ["boolean", 16, { kind: "boolean" }],
  ["smallint", 21, { kind: "short" }],
  ["integer", 23, { kind: "int" }],
  ["bigint", 20, { kind: "long" }],
  ["real", 700, { kind: "float" }],
  ["double precision", 701, { kind: "double" }],
  ["numeric", 1700, { kind: "bigDecimal" }],
  ["text", 25, { kind: "string" }],
  ["character varying", 1043, { kind: "string" }],
  ["bytea", 17, { kind: "bytes", isHex: true }],
  ["uuid", 2950, { kind: "uuid" }],
  ["jsonb", 3802, { kind: "json" }],
  ["json", 114, { kind: "json" }],
  ["date", 1082, { kind: "time", form: "date", digits: 0 }],
  ["time without time zone", 1083, time("clock")],
  ["time with time zone", 1266, { kind: "zonedClock", digits: 6 }],
  ["timestamp without time zone", 1114, time("local")],
  ["timestamp with time zone", 1184, time("instant")],
];

function time(form: TimeType["form"]): DataType {
  return { kind: "time", form, digits: 6 };
}

const word = String.raw`(?:[a-z_][a-z\d_$]*|"(?:[^"\0]|"")+")`;
const moreWords =
  "(?: (?:precision|varying|with|without|time|zone|year|month|day|hour|minute|second|to))*";
/** Has the words before the sizes, the sizes, and the words after them. */
const typeForm = new RegExp(
  String
    .raw`^(${word}(?:\.${word})?${moreWords})(?:\((-?\w+(?:,-?\w+)*)\))?(${moreWords})(?:\[\])?$`,
);

/** Mirrors ask for the type of each value that they write. */
const columnTypes = new WeakMap<SourceColumn, DataType>();

/** The type of a column's values. A type that is not built in counts as its base, except `hstore` and `ltree`. */
export function columnType(column: SourceColumn): DataType {
  let type = columnTypes.get(column);
  if (type) return type;
  const [, own, base = own] = column;
  const extension = base.startsWith("text") &&
    /(?<=\.)(hstore|ltree)(\[\])?$/.exec(own)?.[0];
  columnTypes.set(column, type = typeNamed(extension || base));
  return type;
}

/** Any text that names no built-in type of the model has the kind "other". */
export function typeNamed(sql: string): DataType {
  if (sql.endsWith("[]")) {
    return { kind: "list", item: typeNamed(sql.slice(0, -2)) };
  }
  const [, head = sql, sizes, tail = ""] = typeForm.exec(sql) ?? [];
  const name = head + tail;
  const [size, scale = 0] = sizes?.split(",").map(Number) ?? [];
  const type = builtIn.find(([each]) => each === name)?.[2];
  if (!type) {
    const isBound = /^(character|bit varying|interval)$/.test(name);
    const exact = isBound ? undefined : sql;
    const family = name.startsWith("interval ") ? "interval" : name;
    return { kind: "other", name: family, size, exact };
  }
  if (size === undefined) return type;
  if (type.kind === "bigDecimal") return decimalType(size, scale);
  if ("digits" in type) return { ...type, digits: size };
  return type.kind === "string" ? { ...type, length: size } : type;
}

/** The type of a column in the stream of changes. Only a decimal keeps its size, and an array is a text. */
export function typeWithId(id: number, modifier: number): DataType {
  const type = builtIn.find(([, each]) => each === id)?.[2];
  if (type?.kind !== "bigDecimal" || modifier < 0) {
    return type ?? { kind: "string" };
  }
  // The scale has 11 bits with a sign.
  return decimalType(modifier - 4 >> 16, modifier - 4 << 21 >> 21);
}

/** The types of new columns. Each other type is text. */
const newNames: ByType<string> = {
  boolean: "boolean",
  tiny: "smallint",
  utiny: "smallint",
  short: "smallint",
  ushort: "integer",
  int: "integer",
  uint: "bigint",
  long: "bigint",
  ulong: "numeric(20,0)",
  float: "real",
  double: "double precision",
  decimal: "numeric",
  bigDecimal: "numeric",
  uuid: "uuid",
  bytes: "bytea",
  date: "date",
  clock: "time without time zone",
  zonedClock: "time with time zone",
  local: "timestamp without time zone",
  instant: "timestamp with time zone",
  json: "jsonb",
  object: "jsonb",
  map: "jsonb",
};

const address = /^"(\d+(\.\d+){3}|[\da-f]*(:[\da-f.]*){2,7})(\/\d+)?"$/;
const range = /^"(empty|[[(][^,]*,[^,]*[\])])"$/;

/** The types of the kind "other" that a new column keeps, each with the form of its values as JSON. */
export const otherForms: ReadonlyMap<string, RegExp> = new Map([
  [
    "interval",
    /^"(P(?!")(-?\d+[YMD])*(T(-?\d+(\.\d{1,6})?[HMS])+)?|-?infinity)"$/,
  ],
  ["inet", address],
  ["cidr", address],
  ["macaddr", /^"[\da-f]{2}(:[\da-f]{2}){5}"$/],
  ...["int4", "int8", "num", "date", "ts", "tstz"]
    .map((item) => [`${item}range`, range] as const),
]);

/** The type of a new column. A list of plain values is an array. A time keeps only microseconds. */
export function nameOfType(type: DataType): string {
  if (type.kind === "number") return type.isInteger ? "bigint" : "numeric";
  if (type.kind === "decimal" && fitsDigits(type, numericPrecisionMax)) {
    return `numeric(${type.digits + type.scale},${type.scale})`;
  }
  if (type.kind === "other" && otherForms.has(type.name)) return type.name;
  if (type.kind !== "list") return entryFor(newNames, type) ?? "text";
  return /^(null|mixed|json|object|map|list|bytes)$/.test(type.item.kind)
    ? "jsonb"
    : `${nameOfType(type.item)}[]`;
}

export function sizedTextName(size: number, isPadded: boolean): string {
  return `${isPadded ? "character" : "character varying"}(${size})`;
}

/** The name as a statement usually spells it. */
export function shortName(sql: string): string {
  return sql.replace("character varying", "varchar");
}

/** True if the text has the form of a type's name, so that it is safe in a statement. */
export function isTypeName(sql: string): boolean {
  return typeForm.test(sql);
}

/** A type of the kind "other" keeps its size, because `character` alone means `character(1)`. */
export function withoutSize(sql: string): string {
  const { kind } = innermost(typeNamed(sql));
  return kind === "other" ? sql : sql.replace(/\(.*\)/, "");
}

/** True if `sql` names this type of a user. */
export function isNameOf(
  sql: string,
  { schema, name }: { readonly schema: string; readonly name: string },
): boolean {
  const parts = new RegExp(`^(${word})\\.(${word})$`).exec(sql)?.slice(1)
    .map((part) =>
      part[0] === '"' ? part.slice(1, -1).replaceAll('""', '"') : part
    );
  return parts?.[0] === schema && parts[1] === name;
}

/** The name of a text with its length, or of a time with its digits. */
export function withSize(sql: string, size: number): string {
  return sql === "text"
    ? `character varying(${size})`
    : sql.replace(" ", `(${size}) `);
}

/** Types of one family can be compared without a cast. Any other type is a family of its own. */
export function familyOf(plainType: string): string {
  return plainType
    .replace(/^(character|character varying|bpchar|.*citext)$/, "text")
    .replace(/^(smallint|integer|bigint)$/, "numeric");
}
