/** Keeps the totals of `aggregate` in MySQL or MariaDB. A write has three round trips, unless a script is too long for one. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { SinkDriver } from "../../shared/contract/contract.ts";
import { aggregateDriver } from "../../shared/sql/aggregate/driver.ts";
import type {
  Changes,
  Row,
  Store,
  Stored,
  Write,
} from "../../shared/sql/aggregate/store.ts";
import {
  type Column,
  contentColumns,
  type Dialect,
  type Found,
  groupColumn,
  headIn,
  headQuery,
  isUpdated,
  stateColumn,
  tablesOf,
} from "../../shared/sql/aggregate/tables.ts";
import { aggregateIdleMs, forgottenPagesMax } from "../../shared/sql/limits.ts";
import { tableMisfit } from "../../shared/sql/table.ts";
import { type Connection, quoted } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";
import {
  isOfRow,
  mayBeOfRow,
  serverFault,
  unclearFault,
  wordsOf,
} from "../faults.ts";
import { mysqlScriptChars, mysqlStatementChars } from "../limits.ts";
import { joinDatabase } from "../pool.ts";
import { withDatabases } from "./databases.ts";
import { exactText } from "./declared_types.ts";
import { stringOf } from "./literals.ts";
import { versionOf } from "./table.ts";
import { partsOf } from "./table_names.ts";

export const driver: SinkDriver<SinkOptions> = withDatabases(
  aggregateDriver<SinkOptions, Connection>(joinDatabase, storeOn),
);

type Result = readonly Readonly<Record<string, string>>[];

const missingTable = 1146;

/** Other routers wait for the head, so the server must drop a router that has stopped, also within a request or an answer. */
function silenceSql(seconds: number | "default"): string {
  return `set wait_timeout = ${seconds}, net_read_timeout = ${seconds}, net_write_timeout = ${seconds}`;
}

function storeOn(connection: Connection, options: SinkOptions): Store {
  const dialect = dialectOf(connection);
  return {
    dialect,
    find: () => find(connection, options),
    query: (sql) => connection.query(sql),
    async requireRights(_, lacksTables) {
      if (lacksTables) {
        await tryMissing(connection, await find(connection, options));
      }
    },
    create: async (statements) => void await run(connection, statements),
    async transact(write, decide) {
      try {
        const changes = decide(await load(connection, dialect, write));
        await run(connection, savingOf(write, changes));
        await connection.query(`commit; ${silenceSql("default")}`);
        return changes;
      } catch (error) {
        // If the connection is closed, the first error has the reason.
        await connection.query(`rollback; ${silenceSql("default")}`)
          .catch(() => {});
        throw error;
      }
    },
    writeFault(error) {
      if (!mayBeOfRow(error)) return serverFault(options, error);
      if (!isOfRow(error)) return unclearFault(options, error);
      const message = `MySQL refused the row: ${wordsOf(error)}`;
      return new ConveyorError(Code.InvalidArgument, message);
    },
  };
}

function dialectOf(connection: Connection): Dialect {
  return {
    identifier: (name) => quoted(name),
    literal: stringOf,
    types: {
      time: "datetime",
      text: exactText("text", connection),
      count: "bigint",
      number: "decimal(65,30)",
      key: exactText("varchar(64)", connection),
      state: exactText("longtext", connection),
    },
    ignoresCase: true,
    unlessNamed: "on duplicate key update name = name",
    createTable(table, columns, index) {
      const parts = index ? `${columns}, index (${index.column})` : columns;
      return [`create table if not exists ${table} (${parts}) engine = InnoDB`];
    },
  };
}

async function find(
  connection: Connection,
  options: SinkOptions,
): Promise<Found> {
  const database = partsOf(options.table), name = database.pop()!;
  const tables = tablesOf(name, (it) => quoted(...database, it));
  const exists = async (table: string): Promise<boolean> => {
    const shown = await versionOf(connection, table).catch(unlessMissing);
    if (shown === undefined || /^\) ENGINE=InnoDB/m.test(shown)) return !!shown;
    const reason =
      `"aggregate" needs transactions, so ${table} must use InnoDB`;
    throw tableMisfit(options, reason);
  };
  const [columns, indexes] = await exists(tables.totals)
    ? await run(connection, [
      `show columns from ${tables.totals}`,
      `show index from ${tables.totals} where Non_unique = 0`,
    ])
    : [[], []];
  const keys = [...Map.groupBy(indexes!, (it) => it.Key_name).values()]
    .filter((parts) => parts.length === 1 && !parts[0]!.Sub_part)
    .map(([part]) => part!.Column_name);
  return {
    tables,
    columns: columns!.map((it) => ({
      name: it.Field!,
      type: it.Type!,
      isKey: keys.includes(it.Field),
      isRequired: it.Null === "NO" && it.Default === null && !it.Extra,
    })),
    hasLedger: await exists(tables.ledger),
    hasHeads: await exists(tables.heads),
  };
}

function unlessMissing(error: { readonly errno?: number }): undefined {
  if (error.errno !== missingTable) throw error;
}

/** A table's creator gets no right to it. The server checks the rights before it looks for the table, and runs nothing. */
async function tryMissing(
  connection: Connection,
  { tables, columns, hasLedger, hasHeads }: Found,
): Promise<void> {
  const trialsOf = (table: string, key: string) => [
    `create table if not exists ${table} (n int)`,
    `insert into ${table} (${key}) select ${key} from ${table}
      on duplicate key update ${key} = ''`,
  ];
  const trials = [
    ...columns.length > 0 ? [] : trialsOf(tables.totals, groupColumn),
    ...hasHeads ? [] : trialsOf(tables.heads, "name"),
    ...hasLedger
      ? []
      : [...trialsOf(tables.ledger, "page"), `delete from ${tables.ledger}`],
  ];
  for (const trial of trials.map(stringOf)) {
    await connection.query(`prepare trial from ${trial}; drop prepare trial`)
      .catch(unlessMissing);
  }
}

/** Sends the statements in as few scripts as the server allows, and returns the result of each. */
async function run(
  connection: Connection,
  statements: readonly string[],
): Promise<Result[]> {
  // A character has up to three bytes.
  const charsMax = Math.min(mysqlScriptChars, connection.packetBytes / 4);
  const results: Result[] = [];
  for (const script of joinedUpTo(charsMax, statements, ";")) {
    // DO makes the answer a list.
    const answers = await connection.query<Result>(`do 0;${script}`);
    results.push(...answers.slice(1));
  }
  return results;
}

async function load(
  connection: Connection,
  dialect: Dialect,
  { tables, pages, groups, timeoutMs }: Write,
): Promise<Stored> {
  const selects = (start: string, keys: readonly string[]) =>
    joinedUpTo(mysqlStatementChars, keys.map(stringOf), ",")
      .map((list) => `${start} in (${list})`);
  const ofPages = selects(`select * from ${tables.ledger} where page`, pages);
  const [, , , , heads, contents, ...lists] = await run(connection, [
    silenceSql(aggregateIdleMs / 1_000),
    // The wait ends before the call does, because a timeout of the call counts against its records.
    `set innodb_lock_wait_timeout = ${Math.ceil(timeoutMs / 2_000)}`,
    "set transaction isolation level read committed",
    "begin",
    `${headQuery(dialect, tables)} for update`,
    `select unix_timestamp() as now, ${contentColumns(tables)}`,
    ...ofPages,
    ...selects(
      `select ${groupColumn} as name, ${stateColumn} as state
        from ${tables.totals} where ${groupColumn}`,
      groups,
    ),
  ]);
  const row = contents![0]!;
  return {
    head: headIn(heads!),
    now: Number(row.now),
    hasRows: Number(row.has_rows) === 1,
    hasPages: Number(row.has_pages) === 1,
    pages: lists.slice(0, ofPages.length).flat()
      .map((it) => [it.page!, it.entries!, Number(it.last_end)]),
    // A binary column gives bytes.
    states: lists.slice(ofPages.length).flat()
      .map(({ name, state }) => [`${name}`, `${state}`]),
  };
}

function savingOf(
  { tables: { totals, ledger, heads, name }, columns }: Write,
  { head, pages, rows, forgetUpTo }: Changes,
): readonly string[] {
  const namesOf = (some: readonly Column[]) =>
    some.map((it) => quoted(it.name));
  const target = `${totals} (${namesOf(columns)})`;
  const valuesOf = ({ cells }: Row) =>
    cells.map((cell, at) => literalOf(columns[at]!, cell));
  return [
    // ON DUPLICATE KEY would merge two groups if their rows are equal in a second unique key.
    ...inserts(target, rows.filter((it) => it.isNew).map(valuesOf), []),
    ...inserts(
      target,
      rows.filter((it) => !it.isNew).map(valuesOf),
      namesOf(columns.filter(isUpdated)),
    ),
    ...inserts(
      `${ledger} (page, entries, last_end)`,
      pages.map((page) => page.map((cell) => stringOf(`${cell}`))),
      ["entries", "last_end"],
    ),
    `delete from ${ledger} where last_end <= ${forgetUpTo} order by last_end limit ${forgottenPagesMax}`,
    `update ${heads} set definition = ${stringOf(head.definition)},
      origins = ${stringOf(head.origins)}, closed = ${head.closed}
      where name = ${stringOf(name)}`,
  ];
}

function inserts(
  target: string,
  rows: readonly (readonly string[])[],
  updated: readonly string[],
): string[] {
  const updates = updated.map((name) => `${name} = values(${name})`);
  const end = updates.length > 0 ? ` on duplicate key update ${updates}` : "";
  return joinedUpTo(mysqlStatementChars, rows.map((row) => `(${row})`), ",")
    .map((values) => `insert into ${target} values ${values}${end}`);
}

/** The session has the time zone UTC. */
function literalOf({ kind }: Column, cell: string | null): string {
  if (cell === null) return "null";
  return stringOf(kind === "time" ? cell.slice(0, -1) : cell);
}

/** Joins the texts into pieces. Only a piece of one text can be longer than `charsMax`. */
function joinedUpTo(
  charsMax: number,
  texts: readonly string[],
  separator: string,
): string[] {
  const pieces: string[] = [];
  for (const text of texts) {
    const fits = (pieces.at(-1)?.length ?? Infinity) + text.length < charsMax;
    pieces.push(fits ? pieces.pop() + separator + text : text);
  }
  return pieces;
}
