/** Goal: a later run respects the tables, keys and locks of others. Method: `copy()` after a migration of the source. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import {
  connect,
  disconnect,
} from "../../../lib/connectors/postgres/database.ts";
import { copy, type CopyOptions } from "../../../mod.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { assertRefusesRows } from "./refused_run.ts";
import { postgresSite, type Site, sqliteSite } from "./sites.ts";

const update = { table: "t", key: "id" };
const replace = { table: "t", replace: true };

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
    const { warnings } = await copy(from.url, to.url, replace);
    assertMatch(`${warnings}`, /a foreign key needs it/);
    await to.query("insert into mine values (7)");
  }));

testOrSkip(
  postgresMissing,
  "what the user has made outlasts a migration",
  async (t) => {
    await using server = await PostgresServer.start();
    const from = await postgresSite(server);
    const to = await postgresSite(server);
    const run = async (options: CopyOptions) =>
      `${(await copy(from.url, to.url, options)).warnings}`;
    await from.query(
      `create table t (id int primary key, rate numeric(9, 1), days int not null, memo text);
    insert into t values (1, 0.1, 1, 'm')`,
    );
    await run(update);
    const setRate = (rate: string) =>
      from.query(
        `alter table t alter rate type numeric(9, ${
          rate.length - 2
        }); update t set rate = ${rate}`,
      );
    const assertRate = async (rate: string) =>
      assertEquals(await to.query("select rate::text from top"), [{ rate }]);

    await t.step("views get the new type, and keep their rights", async () => {
      await to.query(`create role ann; create role bo; grant select on t to ann;
      create view "Low %" with (security_barrier) as select id, rate, days from t where memo like '%';
      create view top as select l.rate from "Low %" l join t using (rate);
      alter view "Low %" owner to ann; grant select on "Low %" to bo with grant option;
      comment on view top is 'it''s'; comment on column top.rate is 'mine';
      alter default privileges grant select on tables to public`);
      const views = () =>
        to.query(
          `select relname, relowner, reloptions::text, obj_description(oid), col_description(oid, 1),
        array(select unnest(coalesce(relacl, acldefault('r', relowner)))::text order by 1)::text
      from pg_class where relname in ('Low %', 'top') order by 1`,
        );
      const before = await views();
      for (
        const [rate, mode] of [["0.12", update], ["0.123", replace]] as const
      ) {
        await setRate(rate);
        await run(mode);
        await assertRate(rate);
        assertEquals(await views(), before);
      }
    });

    await t.step(
      "a view with a rule stops only a run that could round",
      async () => {
        await to.query(
          "create rule mine as on delete to top do instead nothing",
        );
        await from.query(
          "alter table t alter days type bigint; update t set days = 2",
        );
        assertMatch(await run(update), /keep their old type.*t.days/);
        assertEquals(await to.query("select days from t"), [{ days: 2 }]);
        await setRate("0.5678");
        for (const mode of [update, replace]) {
          await assertRejects(
            () => run(mode),
            Error,
            "Drop what uses the column",
          );
        }
        await assertRate("0.123");
        await to.query(`drop view top, "Low %"`);
        await run(update);
        await to.query("create view top as select rate from t");
        await assertRate("0.5678");
      },
    );

    await t.step(
      "a NOT NULL stays in a table without an inventory",
      async () => {
        await to.forgetInventory("t");
        await to.query("alter table t alter memo set not null");
        assertMatch(await run(replace), /may be yours.*not null of t .memo/);
        await from.query("update t set memo = null");
        await assertRefusesRows(run(replace), "memo");
        await to.query("alter table t alter memo drop not null");
        await run(replace);
        assertEquals(await to.query("select memo from t"), [{ memo: null }]);
      },
    );

    await t.step(
      "a table of SQLite that a query has made is no copy",
      () =>
        inFolder(async (folder) => {
          const file = await sqliteSite(folder);
          await copy(from.url, file.url, {
            table: "t",
            query: "select *, 1 as more from t",
          });
          const shape = await file.shape("t");
          await copy(from.url, file.url, replace);
          assertEquals(await file.shape("t"), shape);
        }),
    );
  },
);

testOrSkip(
  postgresMissing,
  "a reader delays a new rule and a wider type, but fails no run",
  async () => {
    await using server = await PostgresServer.start();
    const from = await withRow(await postgresSite(server));
    const to = await postgresSite(server);
    await copy(from.url, to.url, update);
    await from.query(
      "alter table t alter code set not null, alter code type bigint; update t set code = 8",
    );
    const reader = connect({ url: to.url, tls: undefined });
    await reader.unsafe("begin; select from t");
    const { warnings } = await copy(from.url, to.url, update).finally(() =>
      disconnect(reader)
    );
    assertMatch(
      `${warnings}`,
      /keep their old type.*must wait for a later run/s,
    );
    assertEquals(await to.query("select code from t"), [{ code: 8 }]);
    await copy(from.url, to.url, update);
    const fresh = await postgresSite(server);
    await copy(from.url, fresh.url, update);
    assertEquals(await to.shape("t"), await fresh.shape("t"));
  },
);

testOrSkip(
  postgresMissing,
  "no row comes while a lock keeps a type that would round",
  async () => {
    await using server = await PostgresServer.start();
    const from = await withRow(await postgresSite(server));
    const to = await postgresSite(server);
    await copy(from.url, to.url, update);
    await from.query(
      "alter table t alter code type numeric; update t set code = 8.5",
    );
    const reader = connect({ url: to.url, tls: undefined });
    await reader.unsafe("begin; select from t");
    await assertRejects(
      () => copy(from.url, to.url, update).finally(() => disconnect(reader)),
      Error,
      "End the transactions that use the table, and run again",
    );
    assertEquals(await to.query("select code::text from t"), [{ code: "7" }]);
    await copy(from.url, to.url, update);
    assertEquals(await to.query("select code::text from t"), [{ code: "8.5" }]);
  },
);
