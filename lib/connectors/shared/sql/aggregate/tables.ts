/** The three tables of `aggregate`, and the statements about them that all databases write alike. */
import { quote } from "../../../../base/errors.ts";
import { boundedName } from "../definitions/names.ts";
import { copyPurpose } from "../definitions/purposes.ts";
import type { Head } from "./head.ts";
import type { Aggregate, Value } from "./options.ts";

export const groupColumn = "_conveyor_group";
export const stateColumn = "_conveyor_state";
export const headsName = "_conveyor_aggregates";

export interface Column {
  readonly name: string;
  readonly kind: "time" | "text" | "count" | "number" | "key" | "state";
}

export interface Dialect {
  readonly identifier: (name: string) => string;
  readonly literal: (text: string) => string;
  readonly types: Readonly<Record<Column["kind"], string>>;
  /** True if the case of a column's name does not count. */
  readonly ignoresCase: boolean;
  /** Ends an INSERT that must skip a row whose `name` exists. */
  readonly unlessNamed: string;
  /** The statements that create a table if it is missing. All names are quoted. */
  createTable(
    table: string,
    columns: string,
    index: { readonly name: string; readonly column: string } | undefined,
  ): readonly string[];
}

/** The three tables are in one schema, and their names are quoted for SQL. */
export interface Tables {
  readonly totals: string;
  readonly ledger: string;
  readonly heads: string;
  /** The plain name of the user's table, which is the key of its head. */
  readonly name: string;
}

/** What the catalog has of the tables. */
export interface Found {
  readonly tables: Tables;
  /** Those of the user's table. Empty if it is missing. */
  readonly columns: readonly FoundColumn[];
  readonly hasLedger: boolean;
  readonly hasHeads: boolean;
}

export interface FoundColumn {
  readonly name: string;
  readonly type: string;
  /** True if a unique key has only this column. */
  readonly isKey: boolean;
  /** True if a new row needs a value for it. */
  readonly isRequired: boolean;
}

/** For PostgreSQL and SQLite, which create an index by a statement of its own. */
export const tableThenIndex: Dialect["createTable"] = (
  table,
  columns,
  index,
) => {
  const create = `create table if not exists ${table} (${columns})`;
  if (!index) return [create];
  return [
    create,
    `create index if not exists ${index.name} on ${table} (${index.column})`,
  ];
};

export function ledgerName(table: string): string {
  return boundedName(`_conveyor_ledger_${table}`, copyPurpose);
}

export function tablesOf(
  name: string,
  inSchema: (name: string) => string,
): Tables {
  return {
    totals: inSchema(name),
    ledger: inSchema(ledgerName(name)),
    heads: inSchema(headsName),
    name,
  };
}

/** The columns of the user's table, in the order of `by` and `values`. */
export function columnsOf({ window, by, values }: {
  readonly window: Aggregate["window"];
  readonly by: readonly { readonly name: string }[];
  readonly values: readonly (Value & { readonly name: string })[];
}): readonly Column[] {
  const borders = window ? ["window_start", "window_end"] : [];
  return [
    ...borders.map((name): Column => ({ name, kind: "time" })),
    ...by.map(({ name }): Column => ({ name, kind: "text" })),
    ...values.map(({ name, kind }): Column => ({
      name,
      kind: kind === "count" ? kind : "number",
    })),
    { name: groupColumn, kind: "key" },
    { name: stateColumn, kind: "state" },
  ];
}

/** True for a column that changes with each event of its row. */
export function isUpdated({ kind }: Column): boolean {
  return kind === "count" || kind === "number" || kind === "state";
}

export function columnNamed<Named extends { readonly name: string }>(
  { ignoresCase }: Dialect,
  columns: readonly Named[],
  name: string,
): Named | undefined {
  return columns.find((it) =>
    ignoresCase
      ? it.name.toLowerCase() === name.toLowerCase()
      : it.name === name
  );
}

/** Why an existing table cannot get these columns. */
export function tableFault(
  dialect: Dialect,
  wanted: readonly Column[],
  { columns }: Found,
): string | undefined {
  if (columns.length === 0) return undefined;
  if (!columnNamed(dialect, columns, groupColumn)?.isKey) {
    return `"aggregate" needs the column ${groupColumn} ${dialect.types.key} as its primary key, or as a unique key`;
  }
  for (const { name, type, isRequired } of columns) {
    const { kind } = columnNamed(dialect, wanted, name) ?? {};
    const column = `its column ${quote(name)}`;
    if (kind === undefined && isRequired) {
      return `${column} is NOT NULL and gets no value. Give it a default`;
    }
    if (kind === "time" && type === "date") {
      return `${column} would keep only the day of a border in UTC. Give it the type ${dialect.types.time}`;
    }
  }
}

/** The statements that give the user's table all wanted columns. */
export function totalsStatements(
  dialect: Dialect,
  wanted: readonly Column[],
  { tables, columns }: Found,
): readonly string[] {
  if (columns.length === 0) {
    const indexed = wanted.find(({ kind }) => kind === "time")?.name;
    return creation(dialect, tables, tables.totals, wanted, indexed);
  }
  return wanted.filter(({ name }) => !columnNamed(dialect, columns, name))
    .map((it) => `alter table ${tables.totals} add ${declared(dialect, it)}`);
}

/** The statements that create the ledger and the table of heads, if they are missing. */
export function ledgerStatements(
  dialect: Dialect,
  { tables, hasLedger, hasHeads }: Found,
): readonly string[] {
  const heads = creation(dialect, tables, tables.heads, [
    { name: "name", kind: "key" },
    { name: "definition", kind: "state" },
    { name: "origins", kind: "state" },
    { name: "closed", kind: "count" },
  ]);
  const ledger = creation(dialect, tables, tables.ledger, [
    { name: "page", kind: "key" },
    { name: "entries", kind: "state" },
    { name: "last_end", kind: "count" },
  ], "last_end");
  return [...hasHeads ? [] : heads, ...hasLedger ? [] : ledger];
}

export function headQuery({ literal }: Dialect, tables: Tables): string {
  return `select definition, origins, closed from ${tables.heads} where name = ${
    literal(tables.name)
  }`;
}

/** Reads the result of `headQuery`. A database gives a large integer as a text or a bigint. */
export function headIn(rows: readonly unknown[]): Head | undefined {
  const head = rows[0] as Head | undefined;
  return head &&
    { ...head, closed: head.closed === null ? null : Number(head.closed) };
}

/** Its head gets a definition at the first write. */
export function headInsert(dialect: Dialect, { heads, name }: Tables): string {
  const { literal, unlessNamed } = dialect;
  return `insert into ${heads} (name) values (${literal(name)}) ${unlessNamed}`;
}

/** Gives `has_rows` and `has_pages`. */
export function contentColumns({ totals, ledger }: Tables): string {
  return `exists(select 1 from ${totals}) as has_rows, exists(select 1 from ${ledger}) as has_pages`;
}

function creation(
  dialect: Dialect,
  { name }: Tables,
  table: string,
  columns: readonly Column[],
  indexed?: string,
): readonly string[] {
  const index = indexed === undefined ? undefined : {
    name: dialect.identifier(
      boundedName(`_conveyor_${indexed}_${name}`, copyPurpose),
    ),
    column: indexed,
  };
  const list = columns.map((it) => declared(dialect, it)).join(", ");
  return dialect.createTable(table, list, index);
}

function declared(dialect: Dialect, { name, kind }: Column): string {
  const key = kind === "key" ? " not null primary key" : "";
  return `${dialect.identifier(name)} ${dialect.types[kind]}${key}`;
}
