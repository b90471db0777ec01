/** The columns of a SQLite mirror. They have the types of a load, and a column becomes text if a value does not fit. */
import type {
  SourceColumn,
  SourceTable,
} from "../../../core/records/table_change.ts";
import { isFloat, isText } from "../../shared/column_types/data_type.ts";
import { withoutZeros } from "../../shared/column_types/number_text.ts";
import { columnType } from "../../shared/column_types/postgres_types.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { significand } from "../../shared/sql/precision.ts";
import { paddedLength, typeName } from "../column_types.ts";
import type { Affinity } from "../table.ts";

export type Value = string | bigint | number | Uint8Array | null;

export const versionColumn = "_conveyor_version";

const booleans = new Map([
  ["t", "1"],
  ["true", "1"],
  ["f", "0"],
  ["false", "0"],
]);

/** A REAL would forget the zeros of `1.50`, which belong to the text of a key without a scale. */
export function typeOf(
  column: SourceColumn,
  isKey: boolean,
  keepsText = false,
): Affinity {
  const type = columnType(column);
  if (keepsText && /decimal/i.test(type.kind)) return "text";
  return type.kind === "boolean" || isKey && type.kind === "bigDecimal"
    ? "integer"
    : typeName(type).toLowerCase() as Affinity;
}

/** The comment tells the mirror's collation from a user's. Files store this text, so it never changes. */
const padding = " /* padded */ collate rtrim";

/** The type with the collation that the column needs. */
export function typeSql(column: SourceColumn, type: string): string {
  return paddedLength(columnType(column)) ? type + padding : type;
}

/** The statement of a table with another type for one column. Undefined if it has no plain definition of that column. */
export function withType(
  creation: string,
  { name, type }: Readonly<Record<"name" | "type", string>>,
  now: string,
): string | undefined {
  const spellings = [identifier(name), `\`${name}\``, `[${name}]`, name];
  const definition = new RegExp(
    `(?<=[(,]\\s*(?:${spellings.map(RegExp.escape).join("|")})\\s+)${
      RegExp.escape(type)
    }(?!\\w)(?:${RegExp.escape(padding)})?`,
    "i",
  );
  return definition.test(creation)
    ? creation.replace(definition, now)
    : undefined;
}

/** The text that `textOf` gives for the stored value. A float can have other digits for the same number. */
export function storedText(column: SourceColumn, text: string): string {
  if (columnType(column).kind === "boolean") return booleans.get(text) ?? text;
  // A column of the type REAL drops the sign of zero.
  return text === "-0" && isFloat(columnType(column)) ? "0" : text;
}

/** What to bind for a text. Undefined if the column would change it. */
export function valueOf(
  affinity: Affinity,
  text: string,
  column: SourceColumn,
): Value | undefined {
  if (affinity === "text") return text;
  if (affinity === "blob") {
    return text.length % 2 === 0 && /^\\x[\da-f]*$/.test(text)
      ? Uint8Array.fromHex(text.slice(2))
      : text;
  }
  const type = columnType(column);
  if (affinity === "numeric") {
    if (type.kind === "bytes") return valueOf("blob", text, column);
    // The column keeps a text that reads as no number. It turns a large whole float into an integer with other digits.
    if (!/^\s*[-+]?(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?\s*$/i.test(text)) {
      return text;
    }
    return valueOf("integer", text, column) ??
      (isFloat(type) || Math.abs(+text) < 2 ** 53
        ? valueOf("real", text, column)
        : undefined);
  }
  if (affinity === "real") {
    if (text === "NaN") return text;
    if (!/^-?(Infinity|(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?)$/.test(text)) {
      return undefined;
    }
    const value = Number(text);
    if (isText(type)) return `${value}` === text ? value : undefined;
    const isExact = isFloat(type) ||
      text.length <= 15 && !text.includes("e") ||
      significand(`${value}`) === significand(text);
    return isExact ? value : undefined;
  }
  const whole = type.kind === "decimal" ? withoutZeros(text) : text;
  if (!/^(0|-?[1-9]\d{0,18})$/.test(whole)) return undefined;
  const integer = BigInt(whole);
  return BigInt.asIntN(64, integer) === integer ? integer : undefined;
}

/** A decimal has the form that the source gives it, so that a key keeps its text if its column becomes text. */
export function textOf(value: Value, column?: SourceColumn): string | null {
  if (value instanceof Uint8Array) return `\\x${value.toHex()}`;
  if (value === null) return null;
  const type = typeof value !== "string" && column && columnType(column);
  if (!type || type.kind !== "decimal" && type.kind !== "bigDecimal") {
    return `${value}`;
  }
  const scale = "scale" in type ? type.scale : 0;
  if (typeof value === "number") return decimalText(value, scale);
  return scale > 0 ? `${value}.${"0".repeat(scale)}` : `${value}`;
}

/** The shortest digits of a double without an exponent, with at least `scale` of them after the point. */
function decimalText(value: number, scale: number): string {
  const [, sign, first, rest = "", exponent] =
    /^(-?)(\d)(?:\.(\d+))?e(.+)$/.exec(value.toExponential()) ?? [];
  if (!first) return `${value}`;
  const point = Number(exponent) + 1, at = Math.max(point, 1);
  const digits = `${"0".repeat(at - point)}${first}${rest}`
    .padEnd(at + Math.max(scale, 0), "0");
  return `${sign}${digits.slice(0, at)}${at < digits.length ? "." : ""}${
    digits.slice(at)
  }`;
}

/** A column that only the target has counts as text. */
export function columnsNamed(
  { columns }: SourceTable,
  names: readonly string[],
): SourceColumn[] {
  return names.map((name) =>
    columns.find(([each]) => each === name) ?? [name, "text"]
  );
}

/** A version has more than 64 bits. These texts sort as their numbers do. */
export function versionText(version: bigint): string {
  return version.toString(16).padStart(26, "0");
}

/** A row that the mirror did not write has an empty text. */
export function versionOf(text: string): bigint {
  return BigInt(`0x0${text}`);
}
