/** The SQL that turns SQLite's values into JSON and back, and that finds their types. */
import {
  type DataType,
  unknownType,
} from "../../shared/column_types/data_type.ts";
import { joined } from "../../shared/column_types/widening.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { LooseType } from "../../shared/sql/query/dialect.ts";
import { plainBlobStart } from "../blob_mark.ts";

/** Arguments of an SQL function. More go into nested calls. */
const sqliteArgumentsMax = 100;

/** The name of `realJson` in SQL. SQLite's own text of a real has too few digits, or too many. */
export const realFunction = "conveyor_real";

/** The name of `exactNumber` in SQL. SQLite can read the text of a real as its neighbour. */
export const numberFunction = "conveyor_number";

export function realJson(value: number): string {
  if (Object.is(value, -0)) return "-0";
  return Number.isFinite(value) ? `${value}` : `"${value}"`;
}

export function columnOf(name: string): string {
  return `q.${identifier(name)}`;
}

export function literalOf(json: string): string {
  if (!json.startsWith('"')) return `${numberFunction}(${quoted(json)})`;
  return `(${quoted(json)} ->> '$')`;
}

/** A blob becomes hex text with `\x`, as in PostgreSQL. */
export function jsonOf(
  value: string,
  blobStart: string = plainBlobStart,
): string {
  return `case typeof(${value})
    when 'real' then ${realFunction}(${value})
    when 'blob' then '${blobStart}' || lower(hex(${value})) || '"'
    else json_quote(${value}) end`;
}

/** SQLite has no class for booleans, so a column that declares them has 1 and 0. */
function hasBooleans(declared: string): boolean {
  return /^bool/i.test(declared);
}

/** A column of a result that is copied into a temporary table. */
export interface CopiedColumn {
  readonly name: string;
  readonly declared: string;
  /** Its name in that table. */
  readonly copy: string;
  /** The storage classes of its values. */
  readonly classes: readonly string[];
}

function hasOnly(
  { classes }: CopiedColumn,
  ...some: readonly string[]
): boolean {
  return classes.every((it) => it === "null" || some.includes(it));
}

/** Like `jsonOf`, as a part for `concatOf`. */
export function cellOf(column: CopiedColumn, blobStart?: string): string {
  const { copy, declared } = column, json = jsonOf(copy, blobStart);
  if (hasBooleans(declared)) {
    return `case ${copy} when 1 then 'true' when 0 then 'false' else ${json} end`;
  }
  if (hasOnly(column, "integer")) return `ifnull(${copy}, 'null')`;
  return hasOnly(column, "integer", "text") ? `json_quote(${copy})` : json;
}

/** The parts of the text of a JSON object with these names and values. */
export function objectOf(
  members: readonly (readonly [name: string, json: string])[],
): readonly string[] {
  const parts = members.flatMap((
    [name, json],
    n,
  ) => [quoted(`${n ? "," : "{"}${JSON.stringify(name)}:`), json]);
  return [...parts, "'}'"];
}

/** Joins texts. The operator `||` would copy each of them many times. */
export function concatOf(parts: readonly string[]): string {
  return `concat(${
    parts.length > sqliteArgumentsMax ? halvesOf(parts).map(concatOf) : parts
  })`;
}

/** The bytes of a row. SQLite limits the depth of an expression, so the sum is a balanced tree. */
export function sizeOf(
  columns: readonly CopiedColumn[],
  isExact: boolean,
): string {
  if (columns.length > 1) {
    const sizes = halvesOf(columns).map((half) => sizeOf(half, isExact));
    return `(${sizes.join(" + ")})`;
  }
  const column = columns[0]!;
  // To measure a number, SQLite has to make its text.
  return !isExact && hasOnly(column, "integer", "real")
    ? "4"
    : `ifnull(octet_length(${column.copy}), 0)`;
}

function halvesOf<T>(all: readonly T[]): readonly (readonly T[])[] {
  const half = all.length >> 1;
  return [all.slice(0, half), all.slice(half)];
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

const classes: { readonly [name: string]: DataType } = {
  integer: { kind: "long" },
  real: { kind: "double" },
  text: { kind: "string" },
  blob: { kind: "bytes", isHex: true },
};

/** The storage class that a declared type prefers, by SQLite's rules. */
const affinities: readonly (readonly [RegExp, string])[] = [
  [/int/i, "integer"],
  [/char|clob|text/i, "text"],
  [/blob/i, "blob"],
  [/real|floa|doub/i, "real"],
];

/** The type of a column by the storage classes of its values. Without values, the declared type counts. */
export function typeOf(declared: string, found: readonly string[]): DataType {
  const hasTexts = found.includes("text");
  if (hasTexts && /^bool|int|real|floa|doub/i.test(declared)) {
    const loose: LooseType = { kind: "mixed", declared: typeOf(declared, []) };
    return loose;
  }
  if (hasBooleans(declared)) return { kind: "boolean" };
  // SQLite has no class for times. The sinks find their form in the texts, also of an expression.
  if (/^$|date|time/i.test(declared) && hasTexts) {
    return unknownType;
  }
  const types = found.flatMap((name) => classes[name] ?? []);
  if (types.length > 0) return types.reduce((all, each) => joined(all, each));
  const name = affinities.find(([form]) => form.test(declared))?.[1];
  return name ? classes[name]! : unknownType;
}
