/** Reads the table of a sink from the schema. */
import { textIn } from "../../../proto/text_cache.ts";
import { identifier } from "../shared/sql/clauses.ts";
import { copiedMark } from "../shared/sql/definitions/copied_table.ts";
import { exact, float64, type Precision } from "../shared/sql/precision.ts";
import type { Catalog, StoredColumn } from "../shared/sql/table.ts";
import { markedColumn } from "./column_types.ts";
import type { Database } from "./database.ts";
import { exactNumber } from "./numbers.ts";

/** How a column converts its values, by the rules of "Datatypes In SQLite". `blob` converts nothing. */
export type Affinity = "integer" | "text" | "blob" | "real" | "numeric";

export interface SqliteColumn extends StoredColumn {
  readonly affinity: Affinity;
}

export interface ColumnInfo {
  readonly name: string;
  readonly type: string;
  readonly notnull: bigint;
  readonly dflt_value: string | null;
  /** The place in the primary key, from 1. */
  readonly pk: bigint;
  readonly hidden: bigint;
}

const changingDefault = /random|current_time|'now'|unixepoch\(\)/i;

/** INTEGER and NUMERIC keep an integer of 64 bits, and make other numbers binary. */
const numeric: Precision = {
  exactBytes: 15,
  rounds(bytes, start, end) {
    const text = textIn(bytes, start, end).replace(/^"|"$/g, "");
    return /^-?\d+(\.\d+)?(e[-+]?\d+)?$/i.test(text) &&
      exactNumber(text) === undefined;
  },
};
const precisions: Readonly<Record<Affinity, Precision>> = {
  integer: numeric,
  numeric,
  real: float64,
  text: exact,
  blob: exact,
};

export function creationOf(
  table: string,
  columns: readonly string[],
  key: readonly string[],
): string {
  const primary = key.length > 0
    ? [`primary key (${key.map(identifier).join(", ")})`]
    : [];
  return `create table ${identifier(table)} (${
    [...columns, ...primary].join(", ")
  })`;
}

/** The CREATE statement of a table, or the empty text for a view. It needs a transaction. */
export function tableSqlOf(database: Database, table: string): string {
  return database.all<{ sql: string }>(
    "select sql from sqlite_schema where type = 'table' and name = ? collate nocase",
    table,
  )[0]?.sql ?? "";
}

/** Undefined if the table does not exist. It needs a transaction. */
export function readCatalog(
  database: Database,
  table: string,
): Catalog<SqliteColumn> | undefined {
  return readLayout(database, table, tableSqlOf(database, table));
}

/** The same, with the marks of `sql` only. Its time does not grow with the number of tables. */
export function readLayout(
  database: Database,
  table: string,
  sql = "",
): Catalog<SqliteColumn> | undefined {
  const all = database.all<ColumnInfo>(
    "select * from pragma_table_xinfo(?)",
    table,
  );
  if (all.length === 0) return undefined;
  const indexes = database.all<
    { name: string; origin: string; partial: bigint }
  >(
    `select * from pragma_index_list(?) where "unique" order by origin = 'pk' desc, seq desc`,
    table,
  );
  const keys = indexes.map(({ name, partial }) => {
    const parts = database.all<{ name: string | null }>(
      "select name from pragma_index_info(?) order by seqno",
      name,
    );
    const columns = parts.flatMap(({ name }) => name ?? []);
    const isPlain = !partial && columns.length === parts.length;
    return { columns, isPlain, matchesNulls: false };
  });
  // An INTEGER PRIMARY KEY is the id of the row, so it has no index.
  const id = indexes[0]?.origin === "pk" ? undefined : all.find(({ pk }) => pk);
  if (id) {
    keys.unshift({ columns: [id.name], isPlain: true, matchesNulls: false });
  }
  const isStrict = all.some(({ type }) => /^any$/i.test(type)) &&
    database.all("select 1 from pragma_table_list(?) where strict", table)
      .length > 0;
  const columns = all.filter(({ hidden }) => !hidden)
    .map((info) => columnOf(info, info === id, isStrict, sql));
  return {
    name: identifier(table),
    version: database.version(),
    names: all.map(({ name }) => name),
    columns,
    isTyped: columns.some(({ chosen }) => chosen) || sql.includes(copiedMark),
    keys,
  };
}

function columnOf(
  { name, type, notnull, dflt_value }: ColumnInfo,
  isIdentity: boolean,
  isStrict: boolean,
  tableSql: string,
): SqliteColumn {
  const affinity = isStrict && /^any$/i.test(type) ? "blob" : affinityOf(type);
  const hasDefault = dflt_value !== null || isIdentity;
  const chosen = markedColumn(tableSql, name, type)?.chosen;
  return {
    name,
    type,
    affinity,
    isArray: false,
    isText: affinity === "text" || chosen?.type.kind === "null",
    isTime: false,
    isBytes: affinity === "blob" && /blob/i.test(type),
    dropsOffset: false,
    keepsSpelling: true,
    emptyIsNull: !chosen && affinity !== "text" && affinity !== "blob",
    precision: chosen ? exact : precisions[affinity],
    chosen,
    madeFor: undefined,
    hasDefault,
    hasFixedDefault: dflt_value !== null && !isIdentity &&
      !changingDefault.test(dflt_value),
    hasTrigger: false,
    isNotNull: notnull !== 0n,
    isRequired: notnull !== 0n && !hasDefault,
    isIdentity,
    isAlwaysIdentity: false,
  };
}

export function affinityOf(type: string): Affinity {
  if (/int/i.test(type)) return "integer";
  if (/char|clob|text/i.test(type)) return "text";
  if (/blob|^$/i.test(type)) return "blob";
  return /real|floa|doub/i.test(type) ? "real" : "numeric";
}
