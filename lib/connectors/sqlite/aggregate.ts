/** Keeps the totals of `aggregate` in a SQLite file. The lock of the file gives each writer its turn. */
import type { SQLInputValue } from "node:sqlite";
import { type Connections, ownSessions } from "../shared/connection/pool.ts";
import type { SinkDriver, StageContext } from "../shared/contract/contract.ts";
import { aggregateDriver } from "../shared/sql/aggregate/driver.ts";
import type {
  Changes,
  Store,
  Stored,
  Write,
} from "../shared/sql/aggregate/store.ts";
import {
  type Column,
  contentColumns,
  type Dialect,
  type Found,
  type FoundColumn,
  groupColumn,
  headIn,
  headQuery,
  headsName,
  isUpdated,
  ledgerName,
  stateColumn,
  tablesOf,
  tableThenIndex,
} from "../shared/sql/aggregate/tables.ts";
import { identifier, namesOf } from "../shared/sql/clauses.ts";
import { forgottenPagesMax } from "../shared/sql/limits.ts";
import { Database, labelOf, rowFault } from "./database.ts";
import type { SinkOptions } from "./definition.ts";
import { exactNumber } from "./numbers.ts";
import { tableNaming } from "./table_names.ts";
import { tryWrite } from "./write_trial.ts";

export const driver: SinkDriver<SinkOptions> = aggregateDriver(
  connect,
  storeOn,
);

const dialect: Dialect = {
  identifier,
  literal: (text) => `'${text.replaceAll("'", "''")}'`,
  types: {
    time: "text",
    text: "text",
    count: "integer",
    number: "numeric",
    key: "text",
    state: "text",
  },
  ignoresCase: true,
  unlessNamed: "on conflict do nothing",
  createTable: tableThenIndex,
};

const columnsSql = `
  select name, type, "notnull" and dflt_value is null and not (pk and lower(type) = 'integer') as isRequired,
    exists(select 1 from pragma_index_list(?1) as list where "unique" and not partial
      and (select group_concat(name) from pragma_index_info(list.name)) = own.name) as isKey
  from pragma_table_info(?1) as own`;

function connect(
  { path, create }: SinkOptions,
  stage: StageContext,
): Connections<Database> {
  const open = () => new Database(path, stage, create ? "create" : "write");
  const connections = ownSessions(labelOf(path), open);
  return {
    ...connections,
    use: (work, call) =>
      connections.use(
        (database, loan) =>
          work(database, loan)
            .catch((error) => Promise.reject(database.fault(error))),
        call,
      ),
  };
}

function storeOn(
  database: Database,
  options: SinkOptions,
  stage: StageContext,
): Store {
  return {
    dialect,
    find: () => find(database, options),
    query: (sql) => database.read(() => database.all(sql)),
    requireRights: () => tryWrite(database, options, stage),
    create: (statements) =>
      database.write(() => database.exec(statements.join(";"))),
    transact: (write, decide) =>
      database.write(() => {
        const changes = decide(load(database, write));
        save(database, write, changes);
        return changes;
      }),
    writeFault: (error) => rowFault(error) ?? database.fault(error),
  };
}

async function find(
  database: Database,
  { table, create }: SinkOptions,
): Promise<Found> {
  const name = tableNaming.identity!(table);
  const tables = { ...tablesOf(name, identifier), totals: identifier(table) };
  if (create && !database.exists) {
    return { tables, columns: [], hasLedger: false, hasHeads: false };
  }
  const columnsOf = (name: string): FoundColumn[] =>
    database.all<FoundColumn>(columnsSql, name)
      .map((it) => ({ ...it, isKey: !!it.isKey, isRequired: !!it.isRequired }));
  return await database.read(() => ({
    tables,
    columns: columnsOf(name),
    hasLedger: columnsOf(ledgerName(name)).length > 0,
    hasHeads: columnsOf(headsName).length > 0,
  }));
}

function load(database: Database, { tables, pages, groups }: Write): Stored {
  const listOf = (
    table: string,
    key: string,
    others: string,
  ) => `(select json_group_array(json_array(${key}, ${others})) from ${table}
      where ${key} in (select value from json_each(?)))`;
  const [row] = database.all<Record<string, string | bigint>>(
    `select unixepoch() as now, ${contentColumns(tables)},
      ${listOf(tables.ledger, "page", "entries, last_end")} as pages,
      ${listOf(tables.totals, groupColumn, stateColumn)} as states`,
    JSON.stringify(pages),
    JSON.stringify(groups),
  );
  return {
    head: headIn(database.all(headQuery(dialect, tables))),
    now: Number(row!.now),
    hasRows: Boolean(row!.has_rows),
    hasPages: Boolean(row!.has_pages),
    pages: JSON.parse(`${row!.pages}`),
    states: JSON.parse(`${row!.states}`),
  };
}

function save(
  database: Database,
  { tables: { totals, ledger, heads, name }, columns }: Write,
  { head, pages, rows, forgetUpTo }: Changes,
): void {
  database.prepared(
    `update ${heads} set definition = ?, origins = ?, closed = ? where name = ?`,
  ).run(head.definition, head.origins, head.closed, name);
  const putPage = database.prepared(
    `insert into ${ledger} (page, entries, last_end) values (?, ?, ?)
      on conflict (page) do update set entries = excluded.entries, last_end = excluded.last_end`,
  );
  for (const page of pages) putPage.run(...page);
  const updates = namesOf(columns.filter(isUpdated))
    .map((name) => `${name} = excluded.${name}`);
  // OR ABORT overrides a constraint that would skip or replace a row.
  const rowSql = `insert or abort into ${totals} (${namesOf(columns)})
      values (${columns.map(() => "?")})
      on conflict (${groupColumn}) do update set ${updates}`;
  const putRow = database.prepared(rowSql);
  for (const { cells } of rows) {
    try {
      putRow.run(...cells.map((cell, at) => bound(columns[at]!, cell)));
    } catch (error) {
      throw database.writeError(rowSql, error);
    }
  }
  database.prepared(
    `delete from ${ledger} where page in
      (select page from ${ledger} where last_end <= ? limit ${forgottenPagesMax})`,
  ).run(forgetUpTo);
}

/** SQLite has no decimals. A column of text keeps all digits, and any other gets the nearest number. */
function bound(
  { kind, type }: Column & { readonly type: string },
  cell: string | null,
): SQLInputValue {
  if (cell === null || kind !== "count" && kind !== "number") return cell;
  if (type === "TEXT") return cell;
  return cell.includes(".") ? Number(cell) : exactNumber(cell) ?? Number(cell);
}
