// Pure: no I/O, no clock, no randomness.
/** The names of the types that MySQL's columns have in a mirror. The copy and the changes must agree on them. */
import { decimalType } from "../shared/column_types/data_type.ts";
import { nameOfType, withSize } from "../shared/column_types/postgres_types.ts";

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

/** The type as a notice stores it. Undefined for the types whose names have their size already. */
export function declaredType(type: string, size?: number): string | undefined {
  if (type === typeNames.text) return size ? withSize(type, size) : type;
  return type === typeNames.local ? withSize(type, size ?? 6) : undefined;
}
