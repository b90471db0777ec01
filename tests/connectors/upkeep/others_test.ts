/** Goal: a later run respects the tables, keys and locks of others. Method: `copy()` after a migration of the source. */
import { assertEquals, assertMatch } from "@std/assert";
import { connect, disconnect } from "../../../lib/builtin/postgres/database.ts";
import { copy } from "../../../mod.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { postgresSite, type Site, sqliteSite } from "./sites.ts";

const update = { table: "t", key: "id" };

async function withRow(site: Site): Promise<Site> {
  await site.query("create table t (id int primary key, code int)");
  await site.query("create unique index codes on t (code)");
  await site.query("insert into t values (1, 7)");
  return site;
}

Deno.test("a table that values have typed keeps its columns, and gets no rules", () =>
  inFolder(async (folder) => {
    const from = await withRow(await sqliteSite(folder));
    const to = await sqliteSite(folder);
    await copy(from.url, to.url, {
      table: "t",
      query: "select *, 1 as more from t",
    });
    const shape = await to.shape("t");
    await copy(from.url, to.url, { table: "t", replace: true });
    assertEquals(await to.shape("t"), shape);
  }));

Deno.test("a copied key stays while the user's table refers to it", () =>
  inFolder(async (folder) => {
    const from = await withRow(await sqliteSite(folder));
    const to = await sqliteSite(folder);
    await copy(from.url, to.url, update);
    await to.query("create table mine (code references t (code))");
    await from.query("drop index codes");
    const { warnings } = await copy(from.url, to.url, update);
    assertMatch(`${warnings}`, /a foreign key needs it/);
    await to.query("insert into mine values (7)");
  }));

testOrSkip(
  postgresMissing,
  "a reader delays a new rule, but fails no run",
  async () => {
    await using server = await PostgresServer.start();
    const from = await withRow(await postgresSite(server));
    const to = await postgresSite(server);
    await copy(from.url, to.url, update);
    await from.query(
      "alter table t alter code set not null; update t set code = 8",
    );
    const reader = connect({ url: to.url, tls: undefined });
    await reader.unsafe("begin; select from t");
    const { warnings } = await copy(from.url, to.url, update).finally(() =>
      disconnect(reader)
    );
    assertMatch(`${warnings}`, /must wait for a later run/);
    assertEquals(await to.query("select code from t"), [{ code: 8 }]);
    await copy(from.url, to.url, update);
    const fresh = await postgresSite(server);
    await copy(from.url, fresh.url, update);
    assertEquals(await to.shape("t"), await fresh.shape("t"));
  },
);
