/** The targets of the random test. A new mirror needs one more entry in `targets`. */
import type postgres from "postgres";
import { identifier } from "../../../lib/connectors/shared/sql/clauses.ts";
import type { Texts } from "../../contract/acceptance/mirror_subject.ts";
import type { KafkaOptions } from "../../fixtures/servers/kafka.ts";
import {
  type PostgresOptions,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { kafkaTarget } from "./kafka.ts";
import { clickHouseTarget, openSearchTarget, sqliteTarget } from "./stores.ts";
import { constrainedTables } from "./workload.ts";

/** A table of the source, as it is now. */
export interface Table {
  /** @default "public" */
  readonly schema?: string;
  readonly name: string;
  readonly columns: readonly string[];
}

export interface Target extends AsyncDisposable {
  /** The value of `connector` in the stage. */
  readonly connector: object;
  /** True if the target stores the float -0 as 0. */
  readonly lacksNegativeZero?: boolean;
  /** Ends the server without a warning, and starts it again. */
  crash(): Promise<void>;
  /** The rows in any order, each as in `rowsOf`. It may reject while the table is missing. */
  rows(table: Table, source: postgres.Sql): Promise<readonly string[]>;
  /** The same rows with the texts that the target has. */
  texts(table: Table): Promise<readonly Texts[]>;
  /** Only a target that shows whole transactions has it. The query names tables as `schema.table`. */
  firstRow?(query: string): Promise<readonly unknown[] | undefined>;
  /** Takes the advice of a stop. False if it has none. A target without this method must never stop. */
  obey?(trouble: string): Promise<boolean>;
  /** Runs the output of `pg_dump --schema-only`. */
  restore?(script: string): Promise<void>;
}

/** The targets `postgres` and `kafka` pass the options to their servers. */
export const targets: Record<
  string,
  (options?: PostgresOptions & KafkaOptions) => Promise<Target>
> = {
  postgres: async (options) => {
    const server = await PostgresServer.start(options);
    // The keys sort differently here.
    await server.sql.unsafe(constrainedTables.replace("und-x-icu", "C"));
    return {
      connector: { postgres: { url: server.url, mirror: true } },
      crash: () => server.crash(),
      rows: (table) => rowsOf(server.sql, table),
      texts: ({ schema = "public", name, columns }) =>
        server.sql.begin(async (sql) => {
          await sql`set local timezone = 'UTC'`;
          const texts = columns.map((column) => `${identifier(column)}::text`);
          return await sql.unsafe(
            `select ${texts} from ${schema}.${identifier(name)}`,
          ).values();
        }),
      firstRow: async (query) => (await server.sql.unsafe(query).values())[0],
      restore: (script) => server.restore(script),
      [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
    };
  },
  clickhouse: clickHouseTarget,
  opensearch: openSearchTarget,
  kafka: kafkaTarget,
  sqlite: () => Promise.resolve(sqliteTarget()),
};

/** A mirror leaves a table without a key out, and older servers send no generated columns. */
export async function tablesOf(
  sql: postgres.Sql,
  prefix = "",
): Promise<readonly Table[]> {
  return await sql<Table[]>`
    select relname as name, json_agg(attname order by attnum) as columns
    from pg_class c join pg_attribute on attrelid = c.oid and attnum > 0 and not attisdropped
    where relnamespace = 'public'::regnamespace and relkind in ('r', 'p') and not relispartition
      and starts_with(relname, ${prefix})
      and exists(select from pg_index where indrelid = c.oid and (indisprimary or indisreplident))
      and (attgenerated = '' or current_setting('server_version_num')::int >= 180000)
    group by relname`;
}

/** Each row is a JSON array with the server's text of each column, or null. A table that inherits has its own copy. */
export async function rowsOf(
  sql: postgres.Sql,
  { name, columns }: Table,
): Promise<readonly string[]> {
  const texts = columns.map((column) => `${identifier(column)}::text`);
  const rows = await sql.unsafe(
    `select ${texts} from ${identifier(name)}
      where tableoid = $1::text::regclass or pg_partition_root(tableoid) is not null`,
    [identifier(name)],
    { prepare: false },
  )
    .values();
  return rows.map((row) => JSON.stringify(row));
}

/** Describes the first table that differs. Undefined if the target equals the source. */
export async function difference(
  sql: postgres.Sql,
  target: Pick<Target, "rows" | "lacksNegativeZero">,
  prefix = "",
): Promise<string | undefined> {
  const plain = (row: string): string =>
    target.lacksNegativeZero ? row.replaceAll('"-0"', '"0"') : row;
  for (const table of await tablesOf(sql, prefix)) {
    const wanted = (await rowsOf(sql, table)).map(plain);
    const rows = await target.rows(table, sql).catch((error: Error) => error);
    if (rows instanceof Error) return `${table.name}: ${rows.message}`;
    const differs = rowDifference(table.name, wanted, rows.map(plain));
    if (differs) return differs;
  }
}

/** Undefined if both lists have the same rows, in any order. */
export function rowDifference(
  table: string,
  sourceRows: readonly string[],
  rows: readonly string[],
): string | undefined {
  const wanted = new Set(sourceRows), found = new Set(rows);
  const missing = wanted.difference(found), extra = found.difference(wanted);
  if (missing.size + extra.size === 0 && rows.length === wanted.size) return;
  const some = (set: Set<string>) =>
    [set.size, ...[...set].sort().slice(0, 3).map((row) => row.slice(0, 300))]
      .join("\n  ");
  return `${table} has ${rows.length} of ${wanted.size} rows\nmissing: ${
    some(missing)
  }\nextra: ${some(extra)}`;
}
