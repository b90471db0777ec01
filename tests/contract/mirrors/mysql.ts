/** MySQL and MariaDB as the source of a mirror. */
import {
  type Flavor,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import type {
  MirrorSource,
  SourceSchema,
} from "../acceptance/mirror_subject.ts";

export function fromMySql(flavor: Flavor): MirrorSource {
  return {
    connector: "mysql",
    missing: mysqlMissing(flavor),
    async start() {
      const server = await MySqlServer.start(flavor);
      return {
        open: (schema) => openSchema(server, schema),
        [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
      };
    },
  };
}

async function openSchema(
  server: MySqlServer,
  schema: string,
): Promise<SourceSchema> {
  await server.query(`create database ${schema}`);
  const run = (statements: string) =>
    server.query(`use ${schema}`, "begin", ...statements.split(";"), "commit");
  return {
    options: { url: server.url, tables: [`${schema}.*`], existing_rows: true },
    run,
    async read(table) {
      const columns = await server.query<{ Field: string }>(
        `describe ${schema}.${table}`,
      );
      const rows = await server.query(`select * from ${schema}.${table}`);
      return {
        columns: columns.map(({ Field }) => Field),
        rows: rows.map((row) =>
          Object.values(row).map((it) => it?.toString() ?? null)
        ),
      };
    },
    loseLog: () => server.purge(),
    widen: (table, column) =>
      run(`alter table ${table} modify ${column} bigint`),
    rekey: (table, columns) =>
      run(
        `alter table ${table} drop primary key, add primary key (${columns})`,
      ),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}
