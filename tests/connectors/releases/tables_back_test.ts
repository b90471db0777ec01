/**
 * Goal: the seventh release goes on with a table that this version has copied, and the other way round.
 * Method: the versions take turns. This version's inventory names the origin, a refused rule and a dropped one.
 */
import { assertEquals } from "@std/assert";
import type { ServerProcessOptions } from "../../fixtures/process/server_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { conveyor } from "../../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  withVersions,
} from "../../fixtures/releases/released_source.ts";
import { mysqlMissing, MySqlServer } from "../servers/mysql.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import {
  mysqlSite,
  postgresSite,
  type Site,
  sqliteSite,
} from "../upkeep/sites.ts";

async function takeTurns(
  from: Site,
  to: Site,
  present: ServerProcessOptions,
  released: ServerProcessOptions,
): Promise<void> {
  const night = async (version: ServerProcessOptions, ...changes: string[]) => {
    for (const sql of changes) await from.query(sql);
    const line = `copy ${from.url} ${to.url} --table t --key id`;
    const { code, stderr } = await conveyor(version, line);
    assertEquals(code, 0, stderr);
  };
  const drop = (index: string) =>
    `drop index ${index} ${to.url.startsWith("mysql") ? "on t" : ""}`;
  const otherRules = async () =>
    (await to.shape("t")).filter((line) => !line.includes("by_"));
  await night(
    present,
    "create table t (id int primary key, a int not null default 3, b int, c int)",
    "create unique index by_a on t (a)",
    "create index by_c on t (c)",
    "insert into t values (1, 1, 1, 1)",
  );
  const rules = await otherRules();
  const assertTable = async (rows: string, indexes: string) => {
    const found = await to.query("select * from t order by id");
    assertEquals(found.map(Object.values).join(" "), rows);
    const names = new Set(`${await to.shape("t")}`.match(/by_[a-z]+/g));
    assertEquals([...names].sort().join(" "), indexes);
    assertEquals(await otherRules(), rules);
  };

  // The user's row keeps the new unique index out.
  await to.query("insert into t values (9, 9, 1, 9)");
  await to.query("create index by_user on t (c, id)");
  await to.query(drop("by_c"));
  await night(
    present,
    "create unique index by_b on t (b)",
    "update t set c = 2",
  );
  await assertTable("1,1,1,2 9,9,1,9", "by_a by_user");

  // The release restores each rule of the source, also one that the user has dropped.
  await to.query("delete from t where id = 9");
  await night(
    released,
    "update t set c = 3",
    "insert into t values (2, 2, 2, 2)",
  );
  await assertTable("1,1,1,3 2,2,2,2", "by_a by_b by_c by_user");

  // The indexes of both versions still count as copied, so they give way to a row.
  await to.query(drop("by_c"));
  await night(
    present,
    drop("by_a"),
    drop("by_b"),
    "create index by_both on t (a, b)",
    "insert into t values (3, 2, 2, 3)",
  );
  await assertTable("1,1,1,3 2,2,2,2 3,2,2,3", "by_both by_user");
}

testOrSkip(
  postgresMissing ?? mysqlMissing("mysql") ??
    await releaseMissing("a257a774"),
  "a copied table goes back to the seventh release, and forward again",
  (t) =>
    withVersions("a257a774", async ({ folder, released, present }) => {
      await using postgres = await PostgresServer.start();
      await using mysql = await MySqlServer.start("mysql");
      const sites = {
        sqlite: () => sqliteSite(folder),
        postgres: () => postgresSite(postgres),
        mysql: () => mysqlSite(mysql),
      };
      for (const [name, site] of Object.entries(sites)) {
        await t.step(name, async () =>
          takeTurns(await site(), await site(), present, released));
      }
    }),
);
