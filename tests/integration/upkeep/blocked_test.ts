/** Goal: an append whose column cannot widen gives each row once, after the advised step. Method: only the last row needs the wider type. */
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { copy } from "../../../mod.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { mysqlSite, postgresSite, type Site } from "./sites.ts";

interface Obstacle {
  readonly advice: string;
  readonly url?: string;
  readonly place?: () => Promise<AsyncDisposable>;
}

const count = 30_000;

async function appendTwice(
  t: Deno.TestContext,
  from: Site,
  to: Site,
  obstacles: readonly Obstacle[],
): Promise<void> {
  const fitting = Array.from({ length: count }, (_, i) => `(${i + 1}, 1)`);
  await from.query("create table loose (id int, rate decimal(9, 3))");
  await from.query(
    `insert into loose values ${fitting}, (${count + 1}, 0.125)`,
  );
  const append = { table: "loose", into: "t", append: true };
  for (const key of ["null", "primary key"]) {
    await from.query("drop table if exists t");
    await from.query(`create table t (id int ${key}, rate decimal(4, 2))`);
    await from.query("insert into t values (0, 0)");
    for (const { advice, url = to.url, place } of obstacles) {
      await t.step(`id ${key}: ${advice}`, async () => {
        await to.query("drop table if exists t");
        await copy(from.url, to.url, { table: "t" });
        const { message } = await assertRejects(async () => {
          await using _obstacle = await place?.();
          await copy(from.url, url, { ...append, waitMs: 0 });
        }, Error);
        assertStringIncludes(message, advice);
        const skips = message.includes("on_conflict: nothing");
        assertEquals(skips, key === "primary key", message);
        await copy(from.url, to.url, {
          ...append,
          ...skips && { write: { on_conflict: "nothing" } },
        });
        const [totals] = await to.query(
          "select count(*) as n, count(distinct id) as ids, sum(rate) as total from t",
        );
        assertEquals(
          Object.values(totals!).map(Number),
          [count + 2, count + 2, count + 0.125],
        );
      });
    }
  }
}

testOrSkip(
  postgresMissing,
  "a view or a lock keeps a type in postgres",
  async (t) => {
    await using server = await PostgresServer.start();
    const to = await postgresSite(server);
    await appendTwice(t, await postgresSite(server), to, [
      {
        advice: "Drop what uses the column",
        async place() {
          await to.query(
            "create materialized view rates as select rate from t",
          );
          return {
            async [Symbol.asyncDispose]() {
              await to.query("drop materialized view rates");
            },
          };
        },
      },
      { advice: "End the transactions", place: () => to.report!(["t"]) },
    ]);
  },
);

testOrSkip(
  mysqlMissing("mariadb"),
  "a login without ALTER keeps a type in mariadb",
  async (t) => {
    await using server = await MySqlServer.start("mariadb");
    const to = await mysqlSite(server);
    await server.query(
      "create user writer identified by 'secret'",
      "grant select, insert, update on *.* to writer",
    );
    await appendTwice(t, await mysqlSite(server), to, [{
      advice: "Run once with a login",
      url: to.url.replace(/\/\/.*@/, "//writer:secret@"),
    }]);
  },
);
