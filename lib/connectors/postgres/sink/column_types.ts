/** The types of the columns that `create: true` makes, their marks, and the SQL that widens their values. */
import {
  type DataType,
  unknownType,
} from "../../shared/column_types/data_type.ts";
import {
  nameOfType,
  typeNamed,
} from "../../shared/column_types/postgres_types.ts";
import { noteIn, noteOf } from "../../shared/column_types/usual_type.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { copiedMark } from "../../shared/sql/definitions/copied_table.ts";
import type { FormerTypes } from "../../shared/sql/replace/former_types.ts";
import {
  booleanWords,
  clockDigits,
  floatScale,
  floatSpelling,
  type TimestampSpelling,
  timestampSpelling,
} from "../../shared/sql/spelling.ts";
import type { ChosenType } from "../../shared/sql/table.ts";
import type { TableChange, Widening } from "../../shared/sql/table_change.ts";

/** Bytes of the values of a row in a page. If a row could need more, `create` chooses smaller types. */
const postgresRowBytesMax = 8_000;

export function columnType(type: DataType): DataType {
  return type.kind === "null" ? type : typeNamed(nameOfType(type));
}

/**
 * A row must fit one page, and a `bigint` takes up to 15 bytes of it with its padding. So if a table with
 * columns of the types `stored` is very wide, its new integers get `numeric`, where a small one takes 5.
 * A draft's column that the table has as `bigint` is not new.
 */
export function withinRow(
  change: TableChange,
  stored: readonly string[],
  formerTypes?: FormerTypes,
): TableChange {
  const all = [...stored, ...change.added.map(({ type }) => nameOfType(type))];
  const bytes = all.reduce(
    (sum, name) => sum + (name === "bigint" ? 8 : 32),
    0,
  );
  if (bytes <= postgresRowBytesMax) return change;
  const compact = <T extends ChosenType & { name: string }>(column: T): T => {
    const { usual, type } = formerTypes?.get(column.name) ?? {};
    return column.type.kind === "long" && (usual ?? type)?.kind !== "long"
      ? { ...column, type: { kind: "bigDecimal" } }
      : column;
  };
  return {
    ...change,
    added: change.added.map(compact),
    widened: change.widened.map(compact),
  };
}

/** The comments that mark columns. Tables store them, so they never change. This one is for `madeFor`. */
export const madeComment =
  "Conveyor makes this column text if a value needs that";
const chosenComment =
  /^Conveyor chose the type (.+?)(?: for values like (.+?)(?: \((.+)\))?)?, and changes it if a value needs that$/;
const noSpelling = "these";

/** A note follows the spelling, so the rest of the mark is the same with and without it. */
export function commentOf(chosen: ChosenType): string {
  const { type, spelling } = chosen, note = noteOf(chosen, nameOfType);
  const like = type.kind === "null"
    ? "null"
    : note
    ? `${spelling ?? noSpelling} (${note})`
    : spelling;
  return `Conveyor chose the type ${nameOfType(type)}${
    like ? ` for values like ${like}` : ""
  }, and changes it if a value needs that`;
}

/** True for the types that get `madeComment`. */
export function canWiden(
  type: DataType,
): type is { readonly kind: "bigDecimal" | "boolean" } {
  return type.kind === "bigDecimal" || type.kind === "boolean";
}

export function marksTypedTable(comment: string | null): boolean {
  return chosenComment.test(comment ?? "") || !!comment?.startsWith(copiedMark);
}

/** Undefined if the column has no mark, or if a user has changed its type. */
export function chosenIn(
  comment: string | null,
  sqlType: string,
): ChosenType | undefined {
  const [, marked, like, note] = chosenComment.exec(comment ?? "") ?? [];
  if (marked !== sqlType) return undefined;
  if (like === "null") return { type: unknownType };
  const spelling = like === noSpelling ? undefined : like;
  return { type: typeNamed(sqlType), spelling, ...noteIn(note, typeNamed) };
}

/** With these, the server prints values in full and as ISO 8601, whatever its own settings are. */
export const printSettings: readonly string[] = [
  "set local datestyle = iso",
  "set local intervalstyle = iso_8601",
  "set local timezone = 'UTC'",
  "set local extra_float_digits = 3",
  "set local bytea_output = hex",
];

/** The stored value in the wider type. It needs `printSettings`. */
export function conversionOf({ name, from, type }: Widening): string {
  const value = identifier(name), was = from.type;
  if (was.kind === "null") return "null";
  if (was.kind === "list") return `to_jsonb(${value})`;
  // A cast would give a real further digits, and cut those of a double.
  if (was.kind === "float" || was.kind === "double") {
    const zeros = floatSpelling(floatScale(from.spelling));
    const text = zeros
      ? `case when ${value}::text ~ '^[-0-9.]+$' then (${value}::text::numeric + ${zeros})::text else ${value}::text end`
      : `${value}::text`;
    return `(${text})::${nameOfType(type)}`;
  }
  if (type.kind !== "string") return value;
  // A cast would add "/32" to an address.
  if (was.kind === "other") return `nullif(concat(${value}), '')`;
  if (was.kind === "boolean") {
    const [no, yes] = booleanWords(from.spelling);
    return `case when ${value} then '${yes}' when not ${value} then '${no}' end`;
  }
  if (was.kind === "time" && was.form === "clock") {
    const fraction = fractionText(value, clockDigits(from.spelling));
    return `left(${value}::text, 8) || ${fraction}`;
  }
  return was.kind === "time" && /^(local|instant)$/.test(was.form)
    ? timestampText(
      value,
      timestampSpelling(from.spelling, was.form === "instant"),
    )
    : `${value}::text`;
}

/** The point and at least `digits` digits after the seconds. It is empty if there are none. */
function fractionText(time: string, digits: number): string {
  const used = `rtrim(to_char(${time}, 'US'), '0')`;
  const fraction = `rpad(${used}, greatest(length(${used}), ${digits}), '0')`;
  return `coalesce('.' || nullif(${fraction}, ''), '')`;
}

function timestampText(
  value: string,
  { separator, hasSeconds, digits, zone }: TimestampSpelling,
): string {
  const [, hours = "+00", minutes = "00"] = /^(.\d\d):?(\d\d)?$/.exec(zone) ??
    [];
  const time = zone
    ? `(${value} at time zone interval '${hours}:${minutes}')`
    : value;
  const seconds = `to_char(${time}, ':SS') || ${fractionText(time, digits)}`;
  // `to_char` would drop the era, and has no text for infinity.
  return `case when ${time} >= '0001-01-01' and isfinite(${value})
    then to_char(${time}, 'YYYY-MM-DD"${separator}"HH24:MI') || ${
      hasSeconds ? seconds : `coalesce(nullif(${seconds}, ':00'), '')`
    } || '${zone}'
    else ${value}::text end`;
}
