/** Fits the planned default of a column to its type at the target, and recognizes it in the server's own spelling. */
import { isNumeric } from "../../../shared/column_types/data_type.ts";
import { typeNamed } from "../../../shared/column_types/postgres_types.ts";
import { literal } from "../../../postgres/mirror/sql_names.ts";
import { defaultSql } from "../../../postgres/default_sql.ts";
import { isDate, zeroSign } from "../../changed_values.ts";
import { typeNames } from "../../type_names.ts";
import type { ColumnPair } from "./types.ts";

/** `zone` is that of a datetime. Undefined if the default is not plain, or is NULL. */
export function fittedDefault(
  column: ColumnPair,
  zone: string,
): string | undefined {
  const { source, planned } = column;
  // The current time has another spelling in a text.
  if (planned.default === "now" && !isDate(source)) return undefined;
  return planned.default &&
    defaultSql(planned, (value) => constantSql(column, value, zone));
}

/** The mirror's options and the target's owner can give a column another type than the plan has. */
function constantSql(
  { source, plainType, target }: ColumnPair,
  value: string,
  zone: string,
): string {
  const type = typeNamed(target.type);
  const plain = source.type === "timestamp"
    ? value.replace(/\+00$/, "")
    : value;
  const bytes = plainType === typeNames.bytes
    ? Uint8Array.fromHex(value.slice(2))
    : new TextEncoder().encode(plain);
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

/** The first value in a default. It is equal for `fittedDefault` and for the server's text of that. */
export function valueIn(sql: string, { type }: ColumnPair["target"]): string {
  const [, escaped, quoted] = /(E)?'((?:[^']|'')*)'/.exec(sql) ?? [];
  const text = quoted?.replace(escaped ? /(['\\])\1/g : /(')'/g, "$1") ?? sql;
  const named = typeNamed(type);
  if (isNumeric(named)) return `${Number(text)}`;
  if (named.kind !== "time" && !type.startsWith("interval")) return text;
  return text.replace(/(\.\d*?)0*$/, "$1").replace(/\.$/, "");
}
