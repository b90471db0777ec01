/** PostgreSQL behind the interface of `databases.ts`, and the list of both databases. */
import { driver as postgresDriver } from "../../../lib/connectors/postgres/sink.ts";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import {
  postgresMissing,
  type PostgresOptions,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { type Database, open, rowText, startSqlite } from "./databases.ts";

export const databases = [
  { name: "PostgreSQL", missing: postgresMissing, start: startPostgres },
  { name: "SQLite", missing: undefined, start: startSqlite },
] as const;

export async function startPostgres(given?: PostgresOptions): Promise<
  Database & { server: PostgresServer }
> {
  const server = await PostgresServer.start(given),
    options = { url: server.url };
  const rows = async (query: string) =>
    (await server.sql.unsafe(query).values()).map(rowText);
  return {
    server,
    connector: "postgres",
    options,
    idColumn: "id int generated always as identity primary key",
    run: (statements) => server.sql.unsafe(statements),
    rows,
    drafts: () =>
      rows(
        "select relname from pg_class where relname ~ '^_conv' and relkind in ('r', 'v')",
      ),
    open: (own) => open(postgresSink, postgresDriver, { ...options, ...own }),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
