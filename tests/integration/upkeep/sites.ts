/** Empty databases of each kind, and what a user can see of their tables. */
import { DatabaseSync } from "node:sqlite";
import { Connection } from "../../../lib/connectors/mysql/connection.ts";
import {
  connect,
  disconnect,
  withDatabase,
} from "../../../lib/connectors/postgres/database.ts";
import { withoutInventory } from "../../../lib/connectors/shared/sql/upkeep/inventory.ts";
import type { MySqlServer } from "../../fixtures/servers/mysql.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";

export interface Site {
  readonly url: string;
  query(sql: string): Promise<readonly Record<string, unknown>[]>;
  /** One line for each column, index and key. */
  shape(table: string): Promise<string[]>;
  /** Reads the tables in a transaction that stays open. Absent for SQLite, which locks no single table. */
  report?(tables: readonly string[]): Promise<AsyncDisposable>;
  /** Leaves the table without an inventory. */
  forgetInventory(table: string): Promise<unknown>;
}

const newName = () => `d${crypto.randomUUID().slice(-12)}`;
const linesOf = (rows: readonly object[]) =>
  rows.map((row) => Object.values(row).join(" ")).sort();

export async function postgresSite(server: PostgresServer): Promise<Site> {
  const name = newName();
  await server.sql.unsafe(`create database ${name}`);
  const url = server.url.replace(/postgres$/, name);
  const query = (text: string) =>
    withDatabase(
      { url, tls: undefined },
      async (sql) => [...await sql.unsafe(text)],
    );
  return {
    url,
    query,
    shape: (table) =>
      query(
        `select concat_ws(' ', attname, format_type(atttypid, atttypmod), attnotnull, attidentity, pg_get_expr(adbin, adrelid))
        from pg_attribute left join pg_attrdef on (adrelid, adnum) = (attrelid, attnum)
        where attrelid = '${table}'::regclass and attnum > 0 and not attisdropped
        union all select conname || pg_get_constraintdef(oid) from pg_constraint where conrelid = '${table}'::regclass
        union all select indexdef from pg_indexes where tablename = '${table}'`,
      ).then(linesOf),
    async report(tables) {
      const reader = connect({ url, tls: undefined });
      await reader.unsafe(`begin; select from ${tables}`);
      return { [Symbol.asyncDispose]: () => disconnect(reader) };
    },
    forgetInventory: (table) => query(`comment on type ${table} is null`),
  };
}

export async function mysqlSite(server: MySqlServer): Promise<Site> {
  const name = newName();
  await server.query(`create database ${name}`);
  const query = (sql: string) => server.query(`use ${name}`, sql);
  const url = server.url.replace(/shop$/, name);
  return {
    url,
    async report(tables) {
      const reader = new Connection({ url, tls: undefined }, {}, true);
      await reader.ready();
      await reader.query(`begin; select 1 from ${tables}`);
      return { [Symbol.asyncDispose]: () => Promise.resolve(reader.close()) };
    },
    query,
    async shape(table) {
      const [shown] = await query(`show create table ${table}`);
      return `${shown!["Create Table"]}`.split("\n").slice(1, -1)
        .map((line) => line.replace(/( COMMENT '.*')?,?$/, "")).sort();
    },
    forgetInventory: (table) => query(`alter table ${table} comment = ''`),
  };
}

export function sqliteSite(folder: string, name = newName()): Promise<Site> {
  const url = `${folder}/${name}.db`;
  const query = (sql: string) => {
    using file = new DatabaseSync(url, { timeout: 30_000 });
    return Promise.resolve(file.prepare(sql).all());
  };
  return Promise.resolve({
    url,
    query,
    shape: (table) =>
      query(
        `select concat_ws(' ', name, type, "notnull", dflt_value, pk) from pragma_table_info('${table}')
        union all select concat_ws(' ', 'FOREIGN KEY', "from", "table", on_delete) from pragma_foreign_key_list('${table}')
        union all select sql from sqlite_schema where type = 'index' and tbl_name = '${table}'
        union all select * from pragma_integrity_check`,
      ).then(linesOf),
    forgetInventory(table) {
      using file = new DatabaseSync(url) as DatabaseSync & {
        enableDefensive(on: boolean): void;
      };
      file.enableDefensive(false);
      file.function(
        "forget",
        (sql) => withoutInventory(`${sql}`).replace("/* */ ", ""),
      );
      return Promise.resolve(
        file.exec(
          `pragma writable_schema = on; update sqlite_schema set sql = forget(sql) where name = '${table}'`,
        ),
      );
    },
  });
}
