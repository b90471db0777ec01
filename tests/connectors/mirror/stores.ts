/**
 * ClickHouse, OpenSearch and SQLite as targets of a mirror. The source's server reads each stored text as a value
 * of its column, so the comparison uses no conversion of the mirror.
 */
import { backup as copyDatabase, DatabaseSync } from "node:sqlite";
import type postgres from "postgres";
import { identifier } from "../../../lib/connector/sql/clauses.ts";
import { OpenSearch } from "../servers/opensearch.ts";
import { PythonServer } from "../servers/python_server.ts";
import { SqliteFile } from "../sqlite/file.ts";
import type { Table, Target } from "./targets.ts";

type Texts = (string | null)[];

export interface StoreTarget extends Target {
  /** The stored texts of a table of the schema `public`. */
  texts(table: Table): Promise<Texts[]>;
  /** Returns what puts the table back into its present state. */
  backUp(name: string): Promise<() => Promise<unknown>>;
}

export async function clickHouseTarget(): Promise<
  StoreTarget & { sql(query: string): Promise<string> }
> {
  const server = new PythonServer("clickhouse_server.py");
  await server.restart();
  const { url } = server;
  const sql = async (body: string): Promise<string> => {
    const answer = await fetch(url, { method: "POST", body });
    const text = await answer.text();
    if (!answer.ok) throw new Error(text);
    return text.trim();
  };
  const texts = async ({ name, columns }: Table): Promise<Texts[]> => {
    const list = columns.map((each) => `toString(${JSON.stringify(each)})`);
    const table = JSON.stringify(`public_${name}`);
    return (await sql(
      `SELECT ${list} FROM ${table} FINAL FORMAT JSONCompactEachRow`,
    ))
      .split("\n").filter(Boolean).map((line) => JSON.parse(line));
  };
  return {
    sql,
    texts,
    backUp: async (name) => {
      await sql(`CREATE TABLE backup AS public_${name}`);
      await sql(`INSERT INTO backup SELECT * FROM public_${name}`);
      return async () => {
        await sql(`DROP TABLE public_${name}`);
        await sql(`RENAME TABLE backup TO public_${name}`);
      };
    },
    connector: { clickhouse: { url, mirror: true } },
    crash: () => server.restart(),
    rows: async (table, source) => asSource(source, table, await texts(table)),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

export async function openSearchTarget(): Promise<
  StoreTarget & { readonly server: OpenSearch }
> {
  const server = new OpenSearch();
  await server.ready();
  const { url } = server;
  const search = async (path: string, body: object) => {
    const text = await server.ask("POST", path, body);
    if (text.startsWith('{"error"')) throw new Error(text);
    return JSON.parse(
      text,
      (_, value, context?: { source?: string }) =>
        /number|boolean/.test(typeof value) ? context!.source : value,
    );
  };
  const texts = async ({ name, columns }: Table): Promise<Texts[]> => {
    const index = encodeURIComponent(
      `public.${name.toLowerCase().replace(/[ "\\]/g, "_")}`,
    );
    const fields = columns.map((column) =>
      column.replaceAll(".", "%2E").replace(/^_/, "%5F")
    );
    await server.ask("POST", `${index}/_refresh`);
    const rows: Texts[] = [];
    let page = await search(`${index}/_search?scroll=1m`, { size: 5_000 });
    for (; page.hits.hits.length > 0;) {
      for (const { _source } of page.hits.hits) {
        rows.push(fields.map((field) => _source[field] ?? null));
      }
      const next = { scroll: "1m", scroll_id: page._scroll_id };
      page = await search("_search/scroll", next);
    }
    await server.ask("DELETE", "_search/scroll/_all");
    return rows;
  };
  return {
    server,
    texts,
    backUp: async (name) => {
      const index = `public.${name}`, snapshot = `_snapshot/backups/${name}`;
      await server.ask("PUT", "_snapshot/backups", {
        type: "fs",
        settings: { location: "." },
      });
      await search(`${snapshot}?wait_for_completion`, { indices: index });
      return async () => {
        await search(`${index}/_close`, {});
        await search(`${snapshot}/_restore?wait_for_completion`, {});
      };
    },
    connector: { opensearch: { url, mirror: true } },
    crash: () => server.restart(),
    rows: async (table, source) => asSource(source, table, await texts(table)),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

export function sqliteTarget(): StoreTarget & { readonly file: SqliteFile } {
  const file = new SqliteFile();
  const texts = ({ name, columns }: Table): Promise<Texts[]> =>
    Promise.try(() =>
      file.values(
        `select ${columns.map(identifier)} from ${
          identifier(`public_${name}`)
        }`,
      ).map((row) =>
        row.map((value) =>
          value instanceof Uint8Array
            ? `\\x${value.toHex()}`
            : value === null
            ? null
            : `${value}`
        )
      )
    );
  return {
    file,
    texts,
    backUp: () => {
      const backup = `${file.folder}/backup.db`;
      file.exec(`vacuum into '${backup}'`);
      return Promise.resolve(async () => {
        using database = new DatabaseSync(backup);
        await copyDatabase(database, file.path);
      });
    },
    lacksNegativeZero: true,
    connector: { sqlite: { path: file.path, mirror: true } },
    // The file has no server. It crashes with the router.
    crash: () => Promise.resolve(),
    rows: async (table, source) => asSource(source, table, await texts(table)),
    [Symbol.asyncDispose]: () => Promise.resolve(file[Symbol.dispose]()),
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
