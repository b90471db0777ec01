/** A mirror moves the row of an updated key, and so does a table beside it. */
import { existsSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { sqliteTarget } from "./stores.ts";

testOrSkip(postgresMissing, "an updated key of PostgreSQL", async () => {
  await using server = await PostgresServer.start();
  await assertKeyUpdate(
    "postgres",
    server.url,
    "public",
    (text) => server.sql.unsafe(text),
  );
});

testOrSkip(mysqlMissing("mariadb"), "an updated key of MariaDB", async () => {
  await using server = await MySqlServer.start("mariadb");
  await assertKeyUpdate(
    "mysql",
    server.url,
    "shop",
    (text) => server.query(text),
  );
});

async function assertKeyUpdate(
  connector: string,
  url: string,
  schema: string,
  run: (statement: string) => Promise<unknown>,
): Promise<void> {
  await using target = sqliteTarget();
  await using router = await HostedRouter.start();
  const { file } = target;
  const source = { url, tables: [`${schema}.users`], existing_rows: true };
  const table = {
    path: `${router.folder}/plain.db`,
    table: "plain",
    create: true,
    columns: { id: "json.after.id" },
    key: ["id"],
    on_conflict: "update",
  };
  const copy = `${schema}_users`;
  const hasKey = (key: string): boolean =>
    file.values("select name from sqlite_schema").flat().includes(copy) &&
    file.values(`select id from ${copy}`).join() === key;
  await run("create table users (id int primary key)");
  await run("insert into users values (1)");
  await router.apply(JSON.stringify({
    id: "p",
    enabled: true,
    stages: [
      { id: "read", connector: { [connector]: source } },
      { id: "mirror", connector: target.connector },
      { id: "plain", connector: { sqlite: table } },
    ],
    edges: ["read -> mirror", "read -> plain"],
  }));
  await until(() => hasKey("1"));
  await run("update users set id = 2");
  await until(() => hasKey("2"));
  await until(() => existsSync(table.path));
  using plain = new DatabaseSync(table.path, { timeout: 30_000 });
  const ids = () => plain.prepare("select id from plain").all();
  await until(() =>
    plain.prepare("select 1 from sqlite_schema").get() &&
    ids().some(({ id }) => id === 2)
  );
  assertEquals(ids(), [{ id: 2 }]);
}
