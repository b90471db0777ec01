/**
 * ClickHouse, OpenSearch and SQLite as targets of a mirror. The source's server reads each stored text as a value
 * of its column, so the comparison uses no conversion of the mirror.
 */
import type postgres from "postgres";
import type {
  Copies,
  Texts,
} from "../../contract/acceptance/mirror_subject.ts";
import { clickHouseCopies, sqlAt } from "../../contract/mirrors/clickhouse.ts";
import { openSearchCopies } from "../../contract/mirrors/opensearch.ts";
import { sqliteCopies } from "../../contract/mirrors/sqlite.ts";
import { OpenSearch } from "../../fixtures/servers/opensearch.ts";
import { PythonServer } from "../../fixtures/servers/python_server.ts";
import { SqliteFile } from "../sqlite/file.ts";
import type { Table, Target } from "./targets.ts";

export interface StoreTarget extends Target {
  /** The highest value of a column, by a query of the target. */
  highest(table: string, column: string): Promise<string>;
}

export async function clickHouseTarget(): Promise<
  StoreTarget & { readonly url: string; sql(query: string): Promise<string> }
> {
  const server = new PythonServer("clickhouse_server.py");
  await server.restart();
  const sql = async (query: string) => (await sqlAt(server.url)(query)).trim();
  return {
    ...storeOf("clickhouse", clickHouseCopies(server.url)),
    url: server.url,
    sql,
    highest: (table, column) =>
      sql(`SELECT max(${column}) FROM public_${table} FINAL`),
    crash: () => server.restart(),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

export async function openSearchTarget(): Promise<
  StoreTarget & { readonly server: OpenSearch }
> {
  const server = await OpenSearch.start();
  return {
    ...storeOf("opensearch", openSearchCopies(server)),
    server,
    async highest(table, field) {
      const aggs = { most: { max: { field } } };
      await server.ask("POST", `public.${table}/_refresh`);
      const text = await server.ask("POST", `public.${table}/_search`, {
        aggs,
      });
      return `${JSON.parse(text).aggregations?.most.value ?? text}`;
    },
    crash: () => server.restart(),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

export function sqliteTarget(): StoreTarget & { readonly file: SqliteFile } {
  const file = new SqliteFile();
  return {
    ...storeOf("sqlite", sqliteCopies(file)),
    file,
    highest: (table, column) =>
      Promise.resolve(
        `${file.values(`select max(${column}) from public_${table}`)}`,
      ),
    firstRow: (query) =>
      Promise.try(() => {
        // A reader would create the file, and then it had no WAL.
        Deno.statSync(file.path);
        return file.values(query.replace(/\b(public|shop)\./g, "$1_"))[0];
      }),
    lacksNegativeZero: true,
    // The file has no server. It crashes with the router.
    crash: () => Promise.resolve(),
    [Symbol.asyncDispose]: () => Promise.resolve(file[Symbol.dispose]()),
  };
}

function storeOf(
  connector: string,
  copies: Copies,
): Pick<StoreTarget, "connector" | "texts" | "rows" | "obey"> {
  const texts = async ({ schema = "public", name, columns }: Table) =>
    await copies.read({ schema, name }, columns);
  return {
    connector: { [connector]: { ...copies.options, mirror: true } },
    texts,
    async obey(trouble) {
      const [, name] =
        /table "public\.(\w+)".*Rename or drop it/.exec(trouble) ?? [];
      if (name) await copies.drop({ schema: "public", name });
      return name !== undefined;
    },
    rows: async (table, source) => asSource(source, table, await texts(table)),
  };
}

async function asSource(
  sql: postgres.Sql,
  { name, columns }: Table,
  rows: readonly Texts[],
): Promise<string[]> {
  const types = new Map(
    (await sql`
    select attname, format_type(atttypid, atttypmod) from pg_attribute
    where attrelid = quote_ident(${name})::regclass`.values()) as unknown as [
      string,
      string,
    ][],
  );
  const casts = columns.map((column, n) =>
    `(line ->> ${n})::${types.get(column)}::text`
  );
  return await sql.begin(async (sql) => {
    await sql`set local timezone = 'UTC'`;
    const found = await sql.unsafe(
      `select ${casts} from jsonb_array_elements($1::text::jsonb) line`,
      [JSON.stringify(rows)],
    ).values();
    return found.map((row) => JSON.stringify(row));
  });
}
