// Pure: no I/O, no clock, no randomness.
/** The names of the types that MySQL's columns have in a mirror. The copy and the changes must agree on them. */
import { decimalType } from "../../table/data_type.ts";
import type { ColumnPurpose } from "../../sql/definitions/purposes.ts";
import { nameOfType, withSize } from "../../table/postgres_types.ts";

/** The name of MySQL and MariaDB in the definitions of tables. */
export const mysqlFamily = "mysql";

export const typeNames = {
  short: nameOfType({ kind: "short" }),
  int: nameOfType({ kind: "int" }),
  long: nameOfType({ kind: "long" }),
  ulong: nameOfType({ kind: "ulong" }),
  float: nameOfType({ kind: "float" }),
  double: nameOfType({ kind: "double" }),
  date: nameOfType({ kind: "time", form: "date", digits: 0 }),
  local: nameOfType({ kind: "time", form: "local", digits: 6 }),
  instant: nameOfType({ kind: "time", form: "instant", digits: 6 }),
  clock: nameOfType({ kind: "time", form: "clock", digits: 6 }),
  interval: "interval",
  json: nameOfType({ kind: "json" }),
  text: nameOfType({ kind: "string" }),
  bytes: nameOfType({ kind: "bytes" }),
  uuid: nameOfType({ kind: "uuid" }),
  inet: "inet",
} as const;

export function decimalName(precision: number, scale: number): string {
  return nameOfType(decimalType(precision, scale));
}

interface SizedType {
  /** One of `typeNames`, or a decimal. */
  readonly type: string;
  /** The length of a `char` or a `varchar`, or the digits of a time. */
  readonly size?: number | undefined;
  readonly isCheckedJson?: boolean;
}

/** The type of a new column in another database. */
export function plannedType(
  { type, size, isCheckedJson }: SizedType,
  purpose: ColumnPurpose,
): string {
  if (isCheckedJson && purpose.checkedJson === "json") return typeNames.json;
  const plain = type === typeNames.interval
    ? typeNames[purpose.duration]
    : type;
  const isSized = purpose.sized.some((kind) => typeNames[kind] === plain);
  if (!isSized || size === undefined) return plain;
  const showsSize = plain === typeNames.text
    ? size > 0
    : size < 6 || purpose.showsFullDigits;
  return showsSize ? withSize(plain, size) : plain;
}

/** The type as a notice stores it. Undefined for the types whose names have their size already. */
export function declaredType(type: string, size?: number): string | undefined {
  if (type === typeNames.text) return size ? withSize(type, size) : type;
  return type === typeNames.local ? withSize(type, size ?? 6) : undefined;
}
