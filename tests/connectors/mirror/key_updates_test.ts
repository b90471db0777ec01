/** A source with `existing_rows` warns of an updated key if, and only if, it feeds a sink that is no mirror. */
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { mysqlMissing, MySqlServer } from "../servers/mysql.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { sqliteTarget } from "./stores.ts";

testOrSkip(postgresMissing, "an updated key of PostgreSQL", async () => {
  await using server = await PostgresServer.start();
  await assertWarns(
    "postgres",
    server.url,
    "public",
    (text) => server.sql.unsafe(text),
  );
});

testOrSkip(mysqlMissing("mariadb"), "an updated key of MariaDB", async () => {
  await using server = await MySqlServer.start("mariadb");
  await assertWarns("mysql", server.url, "shop", (text) => server.query(text));
});

async function assertWarns(
  connector: string,
  url: string,
  schema: string,
  run: (statement: string) => Promise<unknown>,
): Promise<void> {
  await using target = sqliteTarget();
  await using router = await HostedRouter.start();
  const { file } = target;
  const pipelines = {
    alone: [target.connector],
    mixed: [target.connector, "log"],
  };
  for (const [id, sinks] of Object.entries(pipelines)) {
    const source = { url, tables: [`${schema}.${id}`], existing_rows: true };
    const copy = `${schema}_${id}`;
    const hasKey = (key: string): boolean =>
      file.values("select name from sqlite_schema").flat().includes(copy) &&
      file.values(`select id from ${copy}`).join() === key;
    await run(`create table ${id} (id int primary key)`);
    await run(`insert into ${id} values (1)`);
    await router.apply(JSON.stringify({
      id,
      enabled: true,
      stages: [
        { id: "read", connector: { [connector]: source } },
        ...sinks.map((connector, n) => ({ id: `sink${n}`, connector })),
      ],
      edges: sinks.map((_, n) => `read -> sink${n}`),
    }));
    await until(() => hasKey("1"));
    await run(`update ${id} set id = 2`);
    await until(() => hasKey("2"));
  }
  const warned = () =>
    router.process.lines.flatMap((line) =>
      /Key of a row was updated.*table=\w+\.(\w+)/.exec(line)?.[1] ?? []
    );
  await until(() => warned().includes("mixed"));
  assertEquals(warned(), ["mixed"]);
}
