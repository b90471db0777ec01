/** Keeps the totals of `aggregate` in PostgreSQL. A write has three round trips: load, save and commit. */
import type { SinkDriver } from "../../shared/contract/contract.ts";
import { aggregateDriver } from "../../shared/sql/aggregate/driver.ts";
import type {
  Changes,
  Store,
  Stored,
  Write,
} from "../../shared/sql/aggregate/store.ts";
import {
  contentColumns,
  type Dialect,
  type Found,
  groupColumn,
  headIn,
  headQuery,
  isUpdated,
  stateColumn,
  tablesOf,
  tableThenIndex,
} from "../../shared/sql/aggregate/tables.ts";
import { identifier, namesOf } from "../../shared/sql/clauses.ts";
import { aggregateIdleMs, forgottenPagesMax } from "../../shared/sql/limits.ts";
import { tableMisfit } from "../../shared/sql/table.ts";
import { rowFault, type Sql, textParameter, writeFault } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { joinDatabase, type PooledClient } from "../pool.ts";
import { locate } from "../replace/catalog.ts";
import { type ColumnWith, describeColumns } from "../table_columns.ts";
import { lockSql } from "./created_table.ts";
import { requirePrimary } from "./rights.ts";

export const driver: SinkDriver<SinkOptions> = aggregateDriver(
  (options: SinkOptions) => joinDatabase(options),
  storeOn,
);

type Session = Awaited<ReturnType<Sql["reserve"]>>;
type Result = Awaited<ReturnType<Sql["unsafe"]>>;

const dialect: Dialect = {
  identifier,
  literal,
  types: {
    time: "timestamptz",
    text: "text",
    count: "bigint",
    number: "numeric",
    key: 'text collate "C"',
    state: "text",
  },
  ignoresCase: false,
  unlessNamed: "on conflict do nothing",
  createTable: tableThenIndex,
};

/** `castType` has no length, because a cast would cut a text that an assignment refuses. */
const columnFacts = ["name", "castType", "isRequired", "isKey"] as const;

interface Entry extends Pick<Found, "hasLedger" | "hasHeads"> {
  readonly columns: readonly ColumnWith<typeof columnFacts>[];
}

const foundSql = `
  select to_regclass($2) is not null as "hasLedger", to_regclass($3) is not null as "hasHeads",
    ${describeColumns("to_regclass($1)", columnFacts)} as columns`;

/**
 * Other routers wait for the head, so the server must end the transaction of a router that has stopped.
 * A server that cannot send its answer is not idle, and only TCP ends that wait.
 * A wait for a lock ends before the call does, because a timeout of the call counts against its records.
 */
function settingsSql(timeoutMs: number): string {
  const all = Math.ceil(timeoutMs), half = Math.ceil(timeoutMs / 2);
  return `select set_config('statement_timeout', '${all}', true), set_config('lock_timeout', '${half}', true),
    set_config('idle_in_transaction_session_timeout', '${aggregateIdleMs}', true),
    set_config('tcp_user_timeout', '${aggregateIdleMs}', true),
    case when current_setting('transaction_timeout', true) is not null
      then set_config('transaction_timeout', '${all}', true) end,
    case current_setting('synchronous_commit')
      when 'off' then set_config('synchronous_commit', 'on', true) end`;
}

function literal(text: string): string {
  return `e'${text.replace(/['\\]/g, "$&$&")}'`;
}

function jsonOf(list: readonly unknown[]): string {
  return `${literal(JSON.stringify(list))}::jsonb`;
}

function storeOn({ sql }: PooledClient, options: SinkOptions): Store {
  const location = async () => (await locate(sql, [options.table]))[0]!;
  return {
    dialect,
    async find() {
      const { schema, name } = await location();
      if (schema === null) throw tableMisfit(options, "it needs a schema");
      const inSchema = (it: string) => [schema, it].map(identifier).join(".");
      const tables = tablesOf(name, inSchema);
      const [found] = await sql.unsafe<Entry[]>(
        foundSql,
        [tables.totals, tables.ledger, tables.heads]
          .map((name) => textParameter(sql, name)),
      );
      const columns = found!.columns.map((it) => ({
        ...it,
        type: it.castType,
      }));
      return { ...found!, columns, tables };
    },
    query: <Row>(text: string) => sql.unsafe<(Row & object)[]>(text),
    async requireRights({ ledger, heads }, lacksTables) {
      await requirePrimary(sql, options);
      if (!lacksTables || (await location()).mayCreate) return;
      throw tableMisfit(
        options,
        `"aggregate" needs it, ${ledger} and ${heads}, and the user lacks the CREATE privilege for the missing ones`,
      );
    },
    async create(statements) {
      const { schema, hasSchema } = await location();
      const first = hasSchema
        ? []
        : [`create schema if not exists ${identifier(schema!)}`];
      const all = [...lockSql, ...first, ...statements];
      await inTransaction(sql, (it) => run(it, all));
    },
    transact: (write, decide) =>
      inTransaction(sql, async (session) => {
        const changes = decide(await load(session, write));
        const [, rows] = await run(session, savingOf(write, changes));
        if (rows!.count === changes.rows.length) return changes;
        throw tableMisfit(options, "a trigger has skipped a row of totals");
      }),
    writeFault: async (error) =>
      await rowFault(error, () => Promise.resolve()) ??
        writeFault(options, error),
  };
}

/** `work` sends BEGIN with its first statements. */
async function inTransaction<T>(
  sql: Sql,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  // A client that is not reserved could reconnect, and then commit nothing without an error.
  using session = await sql.reserve();
  try {
    const result = await work(session);
    await session`commit`.simple();
    return result;
  } catch (error) {
    // If the connection is closed, the first error has the reason.
    await session`rollback`.catch(() => {});
    throw error;
  }
}

/**
 * Sends several statements as one message, and so without parameters. The server's idle timeout ends with
 * the first whole message. If a router stopped between two messages, it would keep its lock for good.
 */
function run(
  session: Session,
  statements: readonly string[],
): Promise<readonly Result[]> {
  return session.unsafe<Result[]>(statements.join(";"), [], { simple: true });
}

/** The last statement begins after the lock, so it sees all that the previous writer has committed. */
async function load(
  session: Session,
  { tables, pages, groups, timeoutMs }: Write,
): Promise<Stored> {
  const listOf = (
    table: string,
    key: string,
    others: string,
    keys: readonly string[],
  ) => `to_json(array(select json_build_array(${key}, ${others}) from ${table}
      where ${key} = any(array(select jsonb_array_elements_text(${
        jsonOf(keys)
      })))))`;
  const ofPages = listOf(tables.ledger, "page", "entries, last_end", pages);
  const ofRows = listOf(
    tables.totals,
    groupColumn,
    `${stateColumn}::text`,
    groups,
  );
  const [, , heads, contents] = await run(session, [
    "begin isolation level read committed",
    settingsSql(timeoutMs),
    `${headQuery(dialect, tables)} for update`,
    `select extract(epoch from now()) as now, ${contentColumns(tables)},
      ${ofPages} as pages, ${ofRows} as states`,
  ]);
  const row = contents![0]!;
  return {
    head: headIn(heads!),
    now: Number(row.now),
    hasRows: row.has_rows,
    hasPages: row.has_pages,
    pages: row.pages,
    states: row.states,
  };
}

/** The ledger comes first, as in `create`. Else a router that creates the indexes again could deadlock with this one. */
function savingOf(
  { tables: { totals, ledger, heads, name }, columns }: Write,
  { head, pages, rows, forgetUpTo }: Changes,
): readonly string[] {
  const cells = columns.map(({ kind, type }, at) =>
    `(value->>${at})::${kind === "number" ? "numeric" : type}`
  );
  const updates = namesOf(columns.filter(isUpdated))
    .map((name) => `${name} = excluded.${name}`);
  const values = jsonOf(rows.map(({ cells }) => cells));
  return [
    `insert into ${ledger} (page, entries, last_end)
      select value->>0, value->>1, (value->>2)::bigint
      from jsonb_array_elements(${jsonOf(pages)})
      on conflict (page) do update set entries = excluded.entries, last_end = excluded.last_end`,
    `insert into ${totals} (${namesOf(columns)})
      select ${cells} from jsonb_array_elements(${values})
      on conflict (${groupColumn}) do update set ${updates}`,
    `delete from ${ledger} where page = any(array(
      select page from ${ledger} where last_end <= ${forgetUpTo} order by last_end limit ${forgottenPagesMax}))`,
    `update ${heads} set definition = ${literal(head.definition)},
      origins = ${literal(head.origins)}, closed = ${head.closed}
      where name = ${literal(name)}`,
  ];
}
