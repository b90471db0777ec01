/**
 * The indexes and documents of an Elasticsearch mirror. `_source` has each value exactly. If the type of
 * a field cannot hold a value, such as the date `infinity`, only searches by that field miss it.
 */
import type { SourceColumn } from "../../../core/records/table_change.ts";
import { targetName } from "../../shared/mirror/options.ts";
import { booleanText, type Key } from "../../shared/mirror/versions/store.ts";
import {
  type ByType,
  entryFor,
  isFloat,
  isInteger,
} from "../../shared/column_types/data_type.ts";
import { columnType } from "../../shared/column_types/postgres_types.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import { digest } from "../../shared/contract/digest.ts";
import { documentIdBytesMax } from "../limits.ts";

/** The document's version as 24 hex digits. No column has this field. */
export const positionField = "_position";

export interface Mappings {
  readonly _meta?: {
    /** The claim as text, because the server changes the order of fields. */
    readonly conveyor?: string;
    /** The columns that the source has or had, as JSON. */
    readonly conveyor_columns?: string;
  };
  readonly _source?: SourceMapping;
  readonly properties?: Readonly<Record<string, FieldMapping>>;
}

export interface FieldMapping {
  readonly type?: string;
  readonly fields?: Readonly<Record<string, FieldMapping>>;
  readonly [setting: string]: unknown;
}

const types: ByType<string> = {
  boolean: "boolean",
  short: "long",
  int: "long",
  long: "long",
  float: "double",
  double: "double",
  decimal: "double",
  bigDecimal: "double",
  date: "date",
  local: "date",
  instant: "date",
};
const keyword = { type: "keyword", ignore_above: 256 };
const digestMark = "digest:";

/** The server takes only lower case, and refuses some characters. */
export function targetOf(
  options: { readonly index: string },
  table: TableName,
): string {
  return targetName(options.index || "{{schema}}.{{table}}", table)
    .toLowerCase().replace(/[\s\\/*?"<>|,#:]/g, "_").replace(/^[-_+.]+/, "");
}

/** The text of a single column, a JSON array for several, or a digest if the server would refuse that. */
export function documentId(key: Key): string {
  const id = key.length === 1 ? key[0]! : JSON.stringify(key);
  const fits = id !== "" && !id.startsWith(digestMark) &&
    (3 * id.length <= documentIdBytesMax ||
      new TextEncoder().encode(id).length <= documentIdBytesMax);
  return fits ? id : digestMark + digest([id]);
}

/** A dot would make an object, and the server's own fields begin with `_`. They are escaped as in a URL. */
export function fieldOf(column: string): string {
  return column.replace(
    /^[_ ]|[.%]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

/** The text of the value in `_source`. A timestamp has the form of ISO 8601. */
export function storedText(column: SourceColumn, text: string): string {
  const type = entryFor(types, columnType(column));
  if (type === "boolean") return booleanText(text);
  if (type !== "date") return text;
  const [, day, time, zone] = /^(\d{4}-\S+) ([\d:.]+)(\+00)?$/.exec(text) ?? [];
  return day ? `${day}T${time}${zone ? "Z" : ""}` : text;
}

/** Returns what writes a stored text as JSON. A `numeric` stays a string, which no reader rounds. */
export function jsonWriter(
  column: SourceColumn,
): (text: string) => string {
  const type = columnType(column);
  const isBare = type.kind === "boolean" || isInteger(type) || isFloat(type);
  if (!isBare) return JSON.stringify;
  return (text) =>
    /^(true|false|-?(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?)$/.test(text)
      ? text
      : JSON.stringify(text);
}

/**
 * The new mapping of a column's field, or undefined if `found` can stay. The type of a field cannot
 * change, so a new type becomes a subfield with the name of that type.
 */
export function mappingOf(
  column: SourceColumn,
  found: FieldMapping | undefined,
): FieldMapping | undefined {
  const type = entryFor(types, columnType(column)) ?? "text";
  const own: FieldMapping = type === "text" || type === "boolean"
    ? { type }
    : { type, ignore_malformed: true };
  if (!found) {
    if (columnType(column).kind === "uuid") return keyword;
    return type === "text" ? { type, fields: { keyword } } : own;
  }
  const stays = !found.ignore_malformed || found.type === type ||
    found.type === "double" && type === "long" || found.fields?.[type];
  return stays
    ? undefined
    : { ...found, fields: { ...found.fields, [type]: own } };
}

/** True if the field has no mapping, or a mapping from `mappingOf`. */
export function isOwnMapping(found: FieldMapping | undefined): boolean {
  if (!found) return true;
  const { type = "", fields = {}, ...rest } = found;
  const settings = Object.entries(rest).join();
  const isPlain = type === "keyword"
    ? settings === `ignore_above,${keyword.ignore_above}`
    : /^(text|boolean)$/.test(type)
    ? settings === ""
    : /^(long|double|date)$/.test(type) && settings === "ignore_malformed,true";
  return isPlain &&
    Object.entries(fields).every(([name, each]) =>
      name === each.type && isOwnMapping(each)
    );
}

export function columnsIn(mappings: Mappings | undefined): SourceColumn[] {
  return JSON.parse(mappings?._meta?.conveyor_columns ?? "[]");
}

/** Replaces the column `name` by another one, or removes it. */
export function withColumn(
  mappings: Mappings,
  name: string,
  column?: SourceColumn,
  mapping?: FieldMapping,
): Mappings {
  const columns = columnsIn(mappings).filter(([each]) => each !== name);
  const { [fieldOf(name)]: _, ...others } = mappings.properties ?? {};
  return {
    ...mappings,
    _meta: {
      ...mappings._meta,
      conveyor_columns: JSON.stringify(column ? [...columns, column] : columns),
    },
    properties: {
      ...others,
      ...column && mapping && { [fieldOf(column[0])]: mapping },
    },
  };
}

/** The patterns of the fields that an index keeps in `_source`. */
export interface SourceMapping {
  readonly enabled?: boolean;
  readonly includes?: readonly string[];
  readonly excludes?: readonly string[];
}

/** A field that `_source` leaves out would be read as NULL, and the next update would store that. */
export function keepsField(
  { includes = [], excludes = [] }: SourceMapping,
  field: string,
): boolean {
  const matches = (pattern: string): boolean =>
    new RegExp(`^${pattern.split("*").map(RegExp.escape).join(".*")}$`, "s")
      .test(field);
  return (includes.length === 0 || includes.some(matches)) &&
    !excludes.some(matches);
}
