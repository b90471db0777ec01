// Pure: no I/O, no clock, no randomness.
/** Says for each type of the catalog how a copy selects it, and which type the changes of such a column have. */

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
}

const types: readonly (readonly [RegExp, string, Form])[] = [
  [/^(tinyint|smallint(?!.*unsigned)|year)\b/, "smallint", "number"],
  [/^(smallint|mediumint|int(?!.*unsigned))\b/, "integer", "number"],
  [/^(bigint.*unsigned|bit\(64\))/, "numeric(20,0)", "number"],
  [/^(int|bigint|bit)\b/, "bigint", "number"],
  [/^decimal(\(\d+,\d+\))/, "numeric$1", "number"],
  [/^float\b/, "real", "float"],
  [/^double\b/, "double precision", "double"],
  [/^date\b/, "date", "date"],
  [/^datetime\b/, "timestamp without time zone", "datetime"],
  [/^timestamp\b/, "timestamp with time zone", "timestamp"],
  [/^time\b/, "interval", "time"],
  [/^json\b/, "jsonb", "json"],
  [/^enum\b/, "text", "enum"],
  [/^set\b/, "text", "set"],
  [/^((var)?char|\w*text)\b/, "text", "text"],
  [/^((var)?binary|\w*blob|vector)\b/, "bytea", "bytes"],
  [/^(geom\w+|(multi)?(point|linestring|polygon))\b/, "bytea", "bytes"],
  [/^uuid\b/, "uuid", "uuid"],
  [/^inet[46]\b/, "inet", "inet"],
];

/** Undefined for an unknown type. */
export function columnOf(row: ColumnRow): CatalogColumn | undefined {
  for (const [pattern, type, form] of types) {
    const [found] = pattern.exec(row.definition) ?? [];
    if (found) return { ...row, type: found.replace(pattern, type), form };
  }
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
