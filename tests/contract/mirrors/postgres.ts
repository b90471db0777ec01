/** PostgreSQL as the source and as the target of a mirror. */
import postgres from "postgres";
import type { TableName } from "../../../lib/connectors/shared/contract/contract.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { until } from "../../fixtures/time/until.ts";
import type {
  Copies,
  MirrorSource,
  SourceSchema,
  Stop,
} from "../acceptance/mirror_subject.ts";

export const fromPostgres: MirrorSource = {
  connector: "postgres",
  missing: postgresMissing,
  async start() {
    const server = await PostgresServer.start();
    return {
      open: (schema) => openSchema(server, schema),
      [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
    };
  },
};

async function openSchema(
  { url }: PostgresServer,
  schema: string,
): Promise<SourceSchema> {
  const sql = postgres(url, { connection: { search_path: schema } });
  const run = (statements: string) => sql.unsafe(statements).simple();
  await run(`create schema ${schema}`);
  return {
    options: { url, tables: [`${schema}.*`], existing_rows: true },
    run,
    async read(table) {
      const rows = await run(`table ${table}`).raw();
      return {
        columns: rows.columns.map(({ name }) => name),
        rows: rows.map((row) => row.map((value) => value?.toString() ?? null)),
      };
    },
    async loseLog() {
      const slots = "from pg_replication_slots";
      await until(async () => !(await run(`select ${slots} where active`))[0]);
      await run(`select pg_drop_replication_slot(slot_name) ${slots}`);
    },
    widen: (table, column) =>
      run(`alter table ${table} alter ${column} type bigint`),
    rekey: (table, columns) =>
      run(
        `alter table ${table} drop constraint ${table}_pkey, add primary key (${columns})`,
      ),
    [Symbol.asyncDispose]: () => sql.end(),
  };
}

export function postgresCopies(server: PostgresServer): Copies {
  const { sql, url } = server;
  const nameOf = ({ schema, name }: TableName) => `${schema}.${name}`;
  const showsStatement = (reason: RegExp): Stop => ({
    reason,
    mend: (_, words) => sql.unsafe(/alter table .*/.exec(words)![0]),
  });
  return {
    options: { url },
    outage: server,
    named: (table) => ({ table: nameOf(table) }),
    read: async (table, columns) => [
      ...await sql.unsafe(
        `select ${columns.map((each) => `${each}::text`)} from ${
          nameOf(table)
        }`,
        [],
        { prepare: false },
      ).values(),
    ],
    occupy: (table) =>
      sql.unsafe(`create schema if not exists ${table.schema};
        create table ${nameOf(table)} (id int primary key);
        insert into ${nameOf(table)} values (9)`),
    drop: (table) => sql.unsafe(`drop table ${nameOf(table)}`),
    async backUp(table) {
      const tables = [nameOf(table), "conveyor.mirrors"];
      const forEach = (statement: (name: string) => string) =>
        sql.unsafe(tables.map(statement).join(";"));
      await forEach((name) => `create table ${name}_backup as table ${name}`);
      return () =>
        forEach((name) =>
          `truncate ${name}; insert into ${name} table ${name}_backup; drop table ${name}_backup`
        );
    },
    damage: (table, total) =>
      sql.unsafe(`delete from ${nameOf(table)} where id = 1;
        update ${nameOf(table)} set total = '${total}' where id = 2;
        insert into ${nameOf(table)} (id) values (99)`),
    stopsAt: {
      field: showsStatement(/the field "tag" has no column/),
    },
  };
}
