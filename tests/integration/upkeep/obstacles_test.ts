/**
 * Goal: a part that the origin has dropped keeps no row out, and a NULL changes no type.
 * Method: `copy()` between each kind of database, before and after a change of the source.
 */
import { assertEquals } from "@std/assert";
import { copy, type CopyOptions } from "../../../mod.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { mysqlSite, postgresSite, type Site, sqliteSite } from "./sites.ts";

const random = seededRandom(1);
/** Too long for an index of PostgreSQL, even after compression. */
const link = Array.from({ length: 600 }, () => random().toString(36)).join("");
const update = { key: "id" };
const append = { append: true };

async function assertLinkArrives(
  from: Site,
  to: Site,
  type: string,
  migration: string,
  mode: CopyOptions,
): Promise<void> {
  await from.query(`create table t (id int primary key, link ${type})`);
  await from.query("create index links on t (link)");
  await from.query("insert into t values (1, null)");
  await copy(from.url, to.url, { table: "t", ...mode });
  await from.query(migration);
  await from.query(`update t set id = 2, link = '${link}'`);
  await copy(from.url, to.url, { table: "t", ...mode });
  const rows = await to.query("select link from t order by id");
  assertEquals(rows.map((it) => it.link), [null, link]);
}

async function assertNullKeepsTypes(from: Site, to: Site): Promise<void> {
  await from.query(
    "create table t (id int primary key, shipped date, total decimal(6, 2), paid boolean default false)",
  );
  await from.query("insert into t values (1, '2026-05-04', 1.25, true)");
  await copy(from.url, to.url, { table: "t" });
  const shape = await to.shape("t");
  await from.query("create table plans (due text)");
  await from.query("insert into plans values ('soon')");
  const load = async (id: number, shipped: string, mode: CopyOptions) => {
    await from.query(
      `create view v${id} as select ${id} as id, ${shipped} as shipped, null as total, null as paid from plans`,
    );
    await copy(from.url, to.url, { table: `v${id}`, into: "t", ...mode });
    const [row] = await to.query(`select shipped from t where id = ${id}`);
    return row!.shipped;
  };
  assertEquals(await load(2, "null", update), null);
  assertEquals(await load(3, "null", append), null);
  assertEquals(await to.shape("t"), shape);
  assertEquals(await load(4, "due", update), "soon");
  const [first] = await to.query("select shipped from t where id = 1");
  assertEquals(first!.shipped, "2026-05-04");
}

testOrSkip(
  postgresMissing ?? mysqlMissing("mysql"),
  "a copied table gives way only to what its rows need",
  (t) =>
    inFolder(async (folder) => {
      await using postgres = await PostgresServer.start();
      await using mysql = await MySqlServer.start("mysql");
      const sites = {
        postgres: () => postgresSite(postgres),
        mysql: () => mysqlSite(mysql),
        sqlite: () => sqliteSite(folder),
      };
      const migrations = [
        ["postgres", "text", "drop index links", update],
        [
          "postgres",
          "text",
          "drop index links; create index links on t (id)",
          append,
        ],
        [
          "postgres",
          "int default 1",
          "drop index links; alter table t alter link drop default, alter link type text",
          update,
        ],
        [
          "mysql",
          "varchar(9) default 'a'",
          "alter table t drop index links, modify link text",
          append,
        ],
        ["sqlite", "text", "drop index links", append],
      ] as const;
      for (const [target, newTarget] of Object.entries(sites)) {
        for (const [source, type, migration, mode] of migrations) {
          await t.step(`${source} to ${target}: ${migration}`, async () => {
            const from = await sites[source]();
            const to = await newTarget();
            await assertLinkArrives(from, to, type, migration, mode);
          });
        }
        for (const [source, newSource] of Object.entries(sites)) {
          await t.step(`${source} to ${target}: a view with NULL`, async () => {
            await assertNullKeepsTypes(await newSource(), await newTarget());
          });
        }
      }
    }),
);
