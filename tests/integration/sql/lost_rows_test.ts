/** Goal: tables lose no rows or values in silence. Method: `once` and a router on a real server. */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { CheckpointClient } from "../../../clients/checkpoint_client.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const sqlite = (options: object) => ({
  connector: { sqlite: { path: "shop.db", ...options } },
});
const upsert = { create: true, key: ["id"], on_conflict: "update" };

class Shop extends OnceFolder {
  query(text: string): string {
    using db = new DatabaseSync(`${this.path}/shop.db`, { timeout: 10_000 });
    return db.prepare(text).all().map((it) => Object.values(it).join(" "))
      .join();
  }

  /** Resolves with all that the command has printed. */
  async ends(expected: number, line = "once p.yaml --data-dir state") {
    const ended = await runInProcess("conveyor", line.split(" "), {
      cwd: this.path,
    });
    assertEquals(ended.code, expected, ended.stdout + ended.stderr);
    return ended.stdout + ended.stderr;
  }
}

testOrSkip(postgresMissing, "rows of databases", async (t) => {
  await using server = await PostgresServer.start();
  const { url, sql } = server;
  const postgres = (options: object) => ({
    connector: { postgres: { url, ...options } },
  });

  await t.step("an updated key leaves no old row in silence", async () => {
    await sql`create table users (id bigint primary key, mail text)`;
    const [first, second] = ["9007199254740992", "9007199254740993"];
    const columns = { id: "json.after.id", mail: "json.after.mail" };
    const flat = (type = "") => ({
      function: `export default ({ json }) => ({ ${type} json: json.after })`,
    });
    const ways = [
      [{}, { columns }, `${second} a`],
      [{ flat: flat() }, {}, `${second} a`],
      [{ flat: flat("recordType: 'user',") }, {}, `${first} a,${second} a`],
      [{}, { columns, key: ["mail"] }, `${second} a`],
    ] as const;
    for (const [n, [between, more, rows]] of ways.entries()) {
      using shop = new Shop();
      await sql`delete from users`;
      shop.pipeline({
        read: postgres({ tables: ["users"], slot: `users_${n}` }),
        ...between,
        out: sqlite({ table: "t", ...upsert, ...more }),
      });
      await shop.ends(0);
      await sql.unsafe(`insert into users values (${first}, 'a');
        update users set mail = 'a'; update users set id = ${second}`);
      await shop.ends(0);
      assertEquals(shop.query("select id || '', mail from t order by 1"), rows);
    }
  });

  await t.step(
    "a new source names the tables that it cannot read",
    async () => {
      await sql.unsafe(`create schema s; create table s.tags (n int);
      create table s.logs (id int primary key); create table s.child () inherits (s.logs);
      create table s.sales (id int primary key) partition by list (id);
      create unlogged table s.fast partition of s.sales default`);
      const ways = [
        [
          ["s.*"],
          /s\.tags: it needs a primary key.*s\.child, s\.fast.*"exclude"/,
        ],
        [["s.logs"], /table s\.child: it needs a primary key/],
        [["s.logs", "s.sales"], /cannot be read: s\.fast/],
      ] as const;
      for (const [n, [tables, refusal]] of ways.entries()) {
        using shop = new Shop();
        const write = (exclude?: string[]) =>
          shop.pipeline({
            read: postgres({ tables, exclude, slot: `parts_${n}` }),
            out: sqlite({ table: "t", create: true, require_empty: false }),
          });
        write();
        assertMatch(await shop.ends(78), refusal);
        write(["s.tags", "s.child", "s.fast"]);
        assert(!(await shop.ends(0)).includes("left out"));
        await sql`insert into s.logs values (${n})`;
        await shop.ends(0);
        assertEquals(shop.query("select after from t"), `{"id":${n}}`);
      }
      using shop = new Shop();
      shop.pipeline({
        read: postgres({ tables: ["s.sales"], existing_rows: true }),
        out: sqlite({ mirror: true }),
      });
      assertMatch(await shop.ends(78), /s\.fast.*unlogged/);
    },
  );

  await t.step("a copy drops no value for a computed column", async () => {
    using shop = new Shop();
    await sql.unsafe(`create table plain (id int primary key, n int);
      create table twice (id int primary key, n int generated always as (2 * id) stored);
      create table target (like twice including all);
      insert into plain values (1, 7); insert into twice values (2)`);
    const copy = (table: string) =>
      `copy ${url} ${url} --table ${table} --into target --replace`;
    const rows = async () => `${await sql`table target`.values()}`;
    assert(!(await shop.ends(0, copy("twice"))).includes("generated or"));
    assertMatch(await shop.ends(78, copy("plain")), /computes it/);
    assertEquals(await rows(), "2,4");
    await shop.ends(0, `${copy("plain")} --write {"unknown_fields":"ignore"}`);
    assertEquals(await rows(), "1,2");
  });

  await t.step("a query's table says what a changed row does", async () => {
    using shop = new Shop();
    await sql`create table orders as select 1 as id, 1 as at`;
    const write = (more: object) =>
      shop.pipeline({
        read: postgres({ query: "table orders", cursor: "at", key: ["id"] }),
        out: sqlite({ table: "t", create: true, ...more }),
      });
    write({});
    assertMatch(await shop.ends(64), /needs "on_conflict"/);
    write({ on_conflict: "error" });
    await shop.ends(0);
    await sql`update orders set at = 2`;
    assert(!(await shop.ends(0)).includes("on_conflict"));
    assertEquals(shop.query("select * from t"), "1 1,1 2");
  });

  await t.step("earlier rows get the new column of a query", async () => {
    using shop = new Shop();
    await sql`create table items as select generate_series(1, 3) as id`;
    const query = { query: "table items", cursor: "id", key: ["id"] };
    shop.pipeline({
      read: postgres({ ...query, overlap: 0 }),
      out: sqlite({ table: "t", ...upsert }),
    });
    await shop.ends(0);
    await sql`alter table items add n int default 7`;
    await shop.ends(0);
    assertEquals(shop.query("select sum(n) from t"), "21");
    shop.query("update t set n = 0");
    await shop.ends(0);
    await sql`alter table items add empty int`;
    await shop.ends(0);
    assertEquals(shop.query("select n from t where id = 1"), "0");
  });

  await t.step("a filter that trips over a delete keeps no row", async () => {
    using shop = new Shop();
    const tables = ["filtered", "archived"];
    for (const name of tables) {
      await sql.unsafe(`create table ${name} (id int primary key, agrees bool);
        alter table ${name} replica identity full; insert into ${name} values (1, true)`);
    }
    shop.pipeline({
      read: postgres({ tables, existing_rows: true, slot: "filtered" }),
      choose: {
        function: `export default (record) => {
          const { table, after } = record.json;
          return (table === "public.filtered" ? after?.agrees : after) ? record : null;
        }`,
      },
      out: sqlite({ mirror: true }),
    });
    await shop.ends(0);
    await sql.unsafe("delete from filtered; delete from archived");
    await shop.ends(0);
    assertEquals(
      tables.map((name) => shop.query(`select id from public_${name}`)),
      ["", "1"],
    );
  });

  await t.step("a router waits if its table was dropped", async () => {
    await using router = await HostedRouter.start();
    await using checkpoints = await CheckpointClient.connect(router.url);
    await sql`create table days as select generate_series(1, 3) as id`;
    const query = { query: "table days", cursor: "id", key: ["id"] };
    const apply = (more = {}) =>
      router.apply(JSON.stringify({
        id: "p",
        enabled: true,
        edges: ["read -> out"],
        stages: [
          { id: "read", ...postgres({ ...query, overlap: 0, every: "100ms" }) },
          { id: "out", ...postgres({ table: "copied", ...upsert, ...more }) },
        ],
      }));
    const has = (ids: string) =>
      until(async () =>
        `${await sql`select id from copied order by 1`.values().catch(() =>
          ""
        )}` === ids
      );
    const dropBefore = async (id: number) => {
      await until(async () =>
        (await checkpoints.cursorsInWords("p/read")).size > 0
      );
      const refusal = async () =>
        (await router.ctl("status", "p")).stdout
          .match(/lacks the earlier.*conveyor (offsets .*? --yes)/);
      await sql.unsafe(`drop table copied; insert into days values (${id})`);
      await until(async () => await refusal() !== null);
      assertEquals(
        [...await sql`select to_regclass('copied') as t`],
        [{
          t: null,
        }],
      );
      return (await refusal())![1]!.split(" ");
    };
    await apply();
    await has("1,2,3");
    assertEquals((await router.ctl(...await dropBefore(4))).code, 0);
    await has("1,2,3,4");
    await dropBefore(5);
    await apply({ require_empty: false });
    await until(async () =>
      (await sql`select from copied where id = 5`.catch(() => [])).length > 0
    );
  });
});

testOrSkip(postgresMissing, "* needs a word about other schemas", async () => {
  await using server = await PostgresServer.start();
  using shop = new Shop();
  await server.sql.unsafe(`create table archive as select 1 as id;
    create schema sales; create table sales.orders as select 7 as id`);
  const copy = `copy ${server.url} shop.db --tables`;
  assertMatch(
    await shop.ends(78, `${copy} *`),
    /"sales.orders".*--read 'exclude: \["sales.\*"\]'/,
  );
  await shop.ends(0, `${copy} * --read {"exclude":["sales.*"]}`);
  assertEquals(shop.query("select count(*) from archive"), "1");
  await shop.ends(0, `${copy} *.* --replace`);
  assertEquals(shop.query("select id from orders"), "7");
});

Deno.test("once refuses a dropped table after a killed first run", async () => {
  using shop = new Shop();
  shop.query(`create table a as with recursive n(id) as
    (select 1 union all select id + 1 from n limit 5000) select id from n`);
  shop.pipeline({
    read: sqlite({ query: "select * from a", cursor: "id", key: ["id"] }),
    out: { ...sqlite({ path: "out.db", table: "t", ...upsert }), rate: 20 },
  });
  const hasCursor = async () =>
    (await shop.script("grep -rqaE 'query:\\w+:[1-9]' state")).code === 0;
  await using run = shop.start("once p.yaml --data-dir state");
  await until(hasCursor);
  run.signal("SIGKILL");
  await run.ended();
  {
    using out = new DatabaseSync(`${shop.path}/out.db`);
    out.exec("drop table t");
  }
  shop.edit("p.yaml", "rate: 20", "rate: 5000");
  assertMatch(await shop.ends(78), /lacks the earlier/);
});
