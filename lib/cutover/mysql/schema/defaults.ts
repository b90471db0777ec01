/** Writes the plain default of a column for PostgreSQL, and recognizes it in the server's own spelling. */
import { isNumeric } from "../../../table/data_type.ts";
import { typeNamed } from "../../../table/postgres_types.ts";
import { literal } from "../../../builtin/postgres/mirror/sql_names.ts";
import { isDate, zeroSign } from "../../../builtin/mysql/changed_values.ts";
import {
  type Column,
  hasZeroDefault,
} from "../../../builtin/mysql/shown_table.ts";
import type { ColumnPair } from "./types.ts";

/** True if the column gets NOT NULL. The target would not fill a generated one. */
export function isRequired(column: Column): boolean {
  return column.isRequired && !column.isGenerated && !hasZeroDefault(column);
}

/** MySQL cuts the time to the column's digits, and PostgreSQL would round it into the future. */
export function nowSql({ size, type }: Column): string {
  if (size > 3) return "now()";
  const unit = type === "date" ? "day" : size > 0 ? "milliseconds" : "second";
  return `date_trunc('${unit}', now())`;
}

/** `zone` is that of a datetime. Undefined if the default is not plain, or is NULL. */
export function defaultSql(
  { source, target }: ColumnPair,
  zone: string,
): string | undefined {
  const given = source.default, type = typeNamed(target.type);
  if (!given || given === "unknown" || hasZeroDefault(source)) return undefined;
  if (given === "now") return isDate(source) ? nowSql(source) : undefined;
  const bytes = "text" in given ? new TextEncoder().encode(given.text) : given;
  if (type.kind === "bytes") return literal(`\\x${bytes.toHex()}`);
  const text = new TextDecoder().decode(bytes).replaceAll("\0", zeroSign);
  if (type.kind === "boolean") return `${Number(text) !== 0}`;
  if (type.kind === "time" && type.form === "instant") {
    const own = source.type === "timestamp" ? "UTC" : zone;
    return `(${literal(text)}::timestamp AT TIME ZONE ${literal(own)})`;
  }
  if (
    type.kind === "time" && type.form === "local" && source.type === "timestamp"
  ) {
    const utc = `(${literal(text)}::timestamp AT TIME ZONE 'UTC')`;
    return zone === "UTC"
      ? literal(text)
      : `(${utc} AT TIME ZONE ${literal(zone)})`;
  }
  // The server would print a value such as JSON in another way.
  return isNumeric(type) || /^(string|time)$/.test(type.kind)
    ? literal(text)
    : `${literal(text)}::text::${target.type}`;
}

/** The first value in a default. It is equal for `defaultSql` and for the server's text of that. */
export function valueIn(sql: string, { type }: ColumnPair["target"]): string {
  const [, escaped, quoted] = /(E)?'((?:[^']|'')*)'/.exec(sql) ?? [];
  const text = quoted?.replace(escaped ? /(['\\])\1/g : /(')'/g, "$1") ?? sql;
  const named = typeNamed(type);
  if (isNumeric(named)) return `${Number(text)}`;
  if (named.kind !== "time" && !type.startsWith("interval")) return text;
  return text.replace(/(\.\d*?)0*$/, "$1").replace(/\.$/, "");
}
