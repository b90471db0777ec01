/** Reads and writes the default of a column, for a copy and for a cutover. */
import type { DefinedColumn } from "../shared/contract/table_definition.ts";
import { nameOfType, withSize } from "../shared/column_types/postgres_types.ts";
import { literal } from "./mirror/sql_names.ts";

const fullDigits = 6;

/** `constantSql` writes a value. Without it, the server reads the value as one of the column's type. */
export function defaultSql(
  column: DefinedColumn,
  constantSql: (text: string) => string = untypedSql,
): string {
  const given = column.default!;
  if (given === "now") return nowSql(column);
  return given === "uuid" ? "gen_random_uuid()" : constantSql(given.text);
}

/** MySQL cuts the time to the column's digits, and PostgreSQL would round it into the future. */
export function nowSql(
  { type, nowDigits: digits = fullDigits }: DefinedColumn,
): string {
  if (digits === fullDigits) return "now()";
  if (type === "date") return "date_trunc('day', now())";
  if (digits === 0) return "date_trunc('second', now())";
  if (digits === 3) return "date_trunc('milliseconds', now())";
  // Half a step earlier, the time rounds to its cut value. As a text, the step has one spelling in each session.
  const half = `'0.${"0".repeat(digits)}5 s'::text::interval`;
  return `(now() - ${half})::${instantName(digits)}`;
}

/** Reads the server's text of a default. Undefined for an expression. */
export function defaultIn(
  sql: string,
  isDate: boolean,
): DefinedColumn["default"] {
  if (sql === "CURRENT_DATE" && isDate) return "now";
  if (/^(now\(\)|CURRENT_TIMESTAMP(\(\d\))?)$/.test(sql)) return "now";
  if (nowDigitsIn(sql, isDate) !== undefined) return "now";
  if (sql === "gen_random_uuid()") return "uuid";
  const [, plain, quoted] =
    /^(?:\(?(\d+(?:\.\d+)?|true|false)\)?|'((?:[^']|'')*)')(?:::(?:[\w .]|"[^"]*"|\([\d,]+\)|\[\])+)?$/
      .exec(sql) ?? [];
  const text = plain ?? quoted?.replaceAll("''", "'");
  return text === undefined ? undefined : { text };
}

/** The digits in the server's text of a cut `nowSql`. Undefined for any other default. */
export function nowDigitsIn(sql: string, isDate: boolean): number | undefined {
  const [, unit] = /^date_trunc\('(\w+)'::text, now\(\)\)$/.exec(sql) ?? [];
  if (unit === "second" || unit === "day" && isDate) return 0;
  if (unit === "milliseconds") return 3;
  const [, zeros, cast] =
    /^\(\(now\(\) - \('0\.(0+)5 s'::text\)::interval\)\)::(.+)$/.exec(sql) ??
      [];
  return zeros && cast === instantName(zeros.length) ? zeros.length : undefined;
}

function instantName(digits: number): string {
  return withSize(
    nameOfType({ kind: "time", form: "instant", digits: fullDigits }),
    digits,
  );
}

/** A zero byte would end the statement. With its escape, the server refuses only this default. */
function untypedSql(text: string): string {
  return literal(text).replaceAll("\0", "\\000");
}
