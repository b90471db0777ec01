// Pure: no I/O, no clock, no randomness.
/** Says for each type of the catalog how a copy selects it, and which type the changes of such a column have. */
import { decimalName, typeNames } from "../type_names.ts";

/** A row of `information_schema.columns`. */
export interface ColumnRow {
  readonly name: string;
  /** Such as `decimal(8,2) unsigned`. */
  readonly definition: string;
  readonly charset: string | null;
  readonly collation: string | null;
}

/** Decides how the server's text becomes JSON, and how a key becomes SQL. */
export type Form =
  | "number"
  | "float"
  | "double"
  | "date"
  | "datetime"
  | "timestamp"
  | "time"
  | "json"
  | "bytes"
  | "text"
  | "enum"
  | "set"
  | "uuid"
  | "inet";

export interface CatalogColumn extends ColumnRow {
  /** Its name in PostgreSQL. */
  readonly type: string;
  readonly form: Form;
  readonly size?: number;
}

const types: readonly (readonly [RegExp, string, Form])[] = [
  [/^(tinyint|smallint(?!.*unsigned)|year)\b/, typeNames.short, "number"],
  [/^(smallint|mediumint|int(?!.*unsigned))\b/, typeNames.int, "number"],
  [/^(bigint.*unsigned|bit\(64\))/, typeNames.ulong, "number"],
  [/^(int|bigint|bit)\b/, typeNames.long, "number"],
  [/^float\b/, typeNames.float, "float"],
  [/^double\b/, typeNames.double, "double"],
  [/^date\b/, typeNames.date, "date"],
  [/^datetime\b/, typeNames.local, "datetime"],
  [/^timestamp\b/, typeNames.instant, "timestamp"],
  [/^time\b/, typeNames.interval, "time"],
  [/^json\b/, typeNames.json, "json"],
  [/^enum\b/, typeNames.text, "enum"],
  [/^set\b/, typeNames.text, "set"],
  [/^((var)?char|\w*text)\b/, typeNames.text, "text"],
  [/^((var)?binary|\w*blob|vector)\b/, typeNames.bytes, "bytes"],
  [/^(geom\w+|(multi)?(point|linestring|polygon))\b/, typeNames.bytes, "bytes"],
  [/^uuid\b/, typeNames.uuid, "uuid"],
  [/^inet[46]\b/, typeNames.inet, "inet"],
];

/** Undefined for an unknown type. */
export function columnOf(row: ColumnRow): CatalogColumn | undefined {
  const sizes = /^decimal\((\d+),(\d+)\)/.exec(row.definition);
  if (sizes) {
    return {
      ...row,
      type: decimalName(+sizes[1]!, +sizes[2]!),
      form: "number",
    };
  }
  const [, type, form] =
    types.find(([pattern]) => pattern.test(row.definition)) ?? [];
  const sized = /^(?:(?:var)?char|datetime)(?:\((\d+)\))?$/.exec(
    row.definition,
  );
  return form &&
    { ...row, type: type!, form, ...sized && { size: Number(sized[1] ?? 0) } };
}

/** Arithmetic removes the zeros of ZEROFILL, makes bits a number, and shows all digits of a float. */
export function selected(
  { form, definition }: CatalogColumn,
  sql: string,
): string {
  return form === "float" || form === "double"
    ? `${sql} * 1e0`
    : form === "number" && /^(bit|year)|zerofill/.test(definition)
    ? `${sql} + 0`
    : sql;
}
