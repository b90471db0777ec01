/** Goal: later runs stay right beside each other, and after kill -9. Method: each kind of database copies to its own kind. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { copy, type CopyOptions } from "../../../mod.ts";
import { Child } from "../../fixtures/process/child.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { assertRefusesRows } from "./refused_run.ts";
import { mysqlSite, postgresSite, type Site, sqliteSite } from "./sites.ts";

const replace = { table: "t", replace: true };
const append = { table: "t", append: true };
const frozenCopy = new URL("./frozen_copy.ts", import.meta.url);

async function laterRuns(
  t: Deno.TestContext,
  from: Site,
  to: Site,
): Promise<void> {
  const run = async (options: CopyOptions) =>
    (await copy(from.url, to.url, options)).warnings;
  const rowsOf = async (site: Site) =>
    (await site.query("select * from t order by id")).map(Object.values).join(
      " ",
    );
  const migrate = async (columns: string, rows: string) => {
    await from.query("drop table if exists t");
    await from.query(`create table t (id int primary key, ${columns})`);
    await from.query("create unique index codes on t (code)");
    await from.query(`insert into t values ${rows}`);
  };
  await migrate(
    "code int not null, zip int not null, fax int not null",
    "(1, 7, 1, 1)",
  );
  await run(replace);

  await t.step("a dropped column gets one warning", async () => {
    await migrate("code int not null, zip int not null", "(1, 7, 1)");
    assertMatch(
      (await run(replace)).join("\n"),
      /^.*are dropped.*column t.fax.*$/,
    );
  });

  await t.step(
    "a replace changes nothing until the other one is killed",
    async () => {
      await migrate("code int, zip int not null", "(1, null, 1)");
      await using other = new Child(frozenCopy, from.url, to.url);
      await other.line();
      const shape = await to.shape("t");
      await migrate("code int, zip int", "(1, 7, null)");
      const stopping = new AbortController();
      let warning = "";
      const onWarning = (text: string) => {
        warning ||= text;
        stopping.abort();
      };
      const error = await assertRejects(() =>
        run({ ...replace, signal: stopping.signal, onWarning })
      );
      assertMatch(`${warning} ${error}`, /Another run is replacing/);
      assertEquals(await to.shape("t"), shape);
      await other.killAfter(0);
      await run(replace);
      assertEquals(await rowsOf(to), "1,7,");
    },
  );

  await t.step("two updates change a type at once", async () => {
    await migrate("code int, zip varchar(5)", "(1, 7, '01')");
    const update = { table: "t", key: "id" };
    await Promise.all([run(update), run(update)]);
    assertEquals(await rowsOf(to), "1,7,01");
  });

  await t.step(
    "a repeated append is refused, and leaves the unique index",
    async () => {
      const shape = await to.shape("t");
      await assertRefusesRows(run(append));
      assertEquals(await to.shape("t"), shape);
    },
  );

  await t.step(
    "an appended row takes the unique value of a deleted one",
    async () => {
      const rows = Array.from(
        { length: 4_000 },
        (_, n) => `(${n + 2}, ${n - 2_000}, 'a')`,
      );
      await migrate("code int, zip varchar(5)", rows.join());
      assertMatch(`${await run(append)}`, /no longer allow.*unique index of t/);
      assertEquals(await rowsOf(to), `1,7,01 ${await rowsOf(from)}`);
    },
  );

  for (const hasOwnIndex of [false, true]) {
    const beside = hasOwnIndex ? ", but the user's index does" : "";
    await t.step(`a copied unique index skips no row${beside}`, async () => {
      const skip = { ...append, write: { on_conflict: "nothing" } };
      await to.query("drop table t");
      await migrate("code int, zip int", "(1, 7, 1), (2, 8, 2)");
      await run(skip);
      if (hasOwnIndex) await to.query("create unique index zips on t (zip)");
      const shape = await to.shape("t");
      assertEquals(await run(skip), []);
      assertEquals(await to.shape("t"), shape);
      await migrate("code int, zip int", "(2, 8, 0), (3, 7, 3), (4, 9, 1)");
      const warnings = await run(skip);
      const last = hasOwnIndex ? "" : " 4,9,1";
      assertEquals(await rowsOf(to), `1,7,1 2,8,2 3,7,3${last}`);
      assertMatch(`${warnings}`, /no longer allow.*unique index of t/);
    });
  }
}

Deno.test("later runs in sqlite", (t) =>
  inFolder(async (folder) =>
    laterRuns(t, await sqliteSite(folder), await sqliteSite(folder))
  ));

testOrSkip(postgresMissing, "later runs in postgres", async (t) => {
  await using server = await PostgresServer.start();
  await laterRuns(t, await postgresSite(server), await postgresSite(server));
});

testOrSkip(mysqlMissing("mariadb"), "later runs in mariadb", async (t) => {
  await using server = await MySqlServer.start("mariadb");
  await laterRuns(t, await mysqlSite(server), await mysqlSite(server));
});
