/** The columns of a SQLite mirror. A type without an exact twin in SQLite, such as `numeric`, is text. */
import type { SourceColumn } from "../../../../data/table_change.ts";
import { type ByType, entryFor } from "../../../../table/data_type.ts";
import { columnType } from "../../../../table/postgres_types.ts";
import type { Affinity } from "../table.ts";

export type Value = string | bigint | number | Uint8Array | null;

export const versionColumn = "_conveyor_version";

const types: ByType<Affinity> = {
  boolean: "integer",
  short: "integer",
  int: "integer",
  long: "integer",
  float: "real",
  double: "real",
  bytes: "blob",
};
const booleans = new Map([["t", "1"], ["true", "1"], ["f", "0"], [
  "false",
  "0",
]]);

export function typeOf(column: SourceColumn): Affinity {
  return entryFor(types, columnType(column)) ?? "text";
}

/** The text that `textOf` gives for the stored value. A float can have other digits for the same number. */
export function storedText(column: SourceColumn, text: string): string {
  if (columnType(column).kind === "boolean") return booleans.get(text) ?? text;
  // A column of the type REAL drops the sign of zero.
  return text === "-0" && typeOf(column) === "real" ? "0" : text;
}

/** What to bind for a text. Undefined if the column would change it. */
export function valueOf(affinity: Affinity, text: string): Value | undefined {
  if (affinity === "text") return text;
  if (affinity === "blob") {
    return text.length % 2 === 0 && /^\\x[\da-f]*$/.test(text)
      ? Uint8Array.fromHex(text.slice(2))
      : text;
  }
  if (affinity === "real") {
    if (text === "NaN") return text;
    return /^-?(Infinity|(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?)$/.test(text)
      ? Number(text)
      : undefined;
  }
  if (!/^(0|-?[1-9]\d{0,18})$/.test(text)) return undefined;
  const integer = BigInt(text);
  return BigInt.asIntN(64, integer) === integer ? integer : undefined;
}

export function textOf(value: Value): string | null {
  if (value instanceof Uint8Array) return `\\x${value.toHex()}`;
  return value === null ? null : `${value}`;
}

/** A version has more than 64 bits. These texts sort as their numbers do. */
export function versionText(version: bigint): string {
  return version.toString(16).padStart(26, "0");
}

/** A row that the mirror did not write has an empty text. */
export function versionOf(text: string): bigint {
  return BigInt(`0x0${text}`);
}
