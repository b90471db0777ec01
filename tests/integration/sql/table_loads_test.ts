/** Goal: a load changes or repeats no value in silence, and its advice works. Method: `once` and `copy` on real databases. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertMatch } from "@std/assert";
import { blockStepBytesMin } from "../../../lib/connectors/shared/sql/block_writes.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";

const file = (path: string, more = {}) => ({
  connector: { file: { path, ...more } },
});
const sqlite = (more = {}) => ({
  connector: { sqlite: { path: "shop.db", table: "t", ...more } },
});

class Shop extends OnceFolder {
  query(text: string): string {
    using db = new DatabaseSync(`${this.path}/shop.db`);
    return db.prepare(text).all().map((it) => Object.values(it).join(" "))
      .join();
  }

  /** Resolves with all that the command has printed. */
  async ends(expected: number, line = "once p.yaml"): Promise<string> {
    const { code, stdout, stderr } = await runInProcess(
      "conveyor",
      line.split(" "),
      { cwd: this.path },
    );
    assertEquals(code, expected, stdout + stderr);
    return stdout + stderr;
  }
}

Deno.test("a field gets its column, or is ignored", async () => {
  using shop = new Shop().write("in.jsonl", '{"id":1,"mail":"a"}\n');
  const load = (more = {}) =>
    shop.pipeline({
      read: file("in.jsonl"),
      out: sqlite({ require_empty: false, ...more }),
    });
  shop.query("create table t (id int)");
  assertMatch(await load().ends(1), /"mail" has no column/);
  assertMatch(await load({ unknown_fields: "warn" }).ends(64), /set ignore/);
  await load({ unknown_fields: "ignore" }).ends(0);
  shop.query("alter table t add mail text");
  await load().ends(0);
  assertEquals(shop.query("select * from t"), "1 ,1 a");
});

Deno.test("totals get an id", async () => {
  using shop = new Shop().write("in.jsonl", '{"id":1}\n');
  const load = (id?: string) =>
    shop.pipeline({
      read: file("in.jsonl"),
      out: sqlite({ create: true, aggregate: { values: { n: "count" }, id } }),
    });
  assertMatch(await load().ends(64), /id is missing.*idempotency_key/);
  await load("idempotency_key").ends(0);
  shop.query("delete from t");
  await load("json.id").ends(0);
  await shop.write("in.jsonl", '{"id":2}\n{"id":1}\n').ends(0);
  assertEquals(shop.query("select n from t"), "2");
});

Deno.test("a second export says whether it adds or replaces", async () => {
  using shop = new Shop().write("in.jsonl", '{"id":1}\n');
  const load = (more = {}) =>
    shop.pipeline({ read: file("in.jsonl"), out: file("out.jsonl", more) });
  await load().ends(0);
  assertMatch(await load().ends(78), /require_empty: false.*replace: true/);
  await load({ require_empty: false }).ends(0);
  assertEquals(shop.lines("out.jsonl").length, 2);
  await load({ replace: true }).ends(0);
  assertEquals(shop.lines("out.jsonl").length, 1);
});

Deno.test("a dropped table gets all rows again, or only the new ones", async () => {
  using shop = new Shop();
  const night = (id: number, code: number, more = {}) =>
    shop.write("in.jsonl", `{"id":${id}}\n`, true)
      .pipeline({
        read: file("in.jsonl"),
        out: sqlite({ create: true, ...more }),
      })
      .ends(code, "once p.yaml --data-dir state");
  await night(1, 0);
  shop.query("drop table t");
  const [, reset] = /conveyor (offsets .*--data-dir state)/.exec(
    await night(2, 78),
  )!;
  await shop.ends(0, reset);
  await night(3, 0);
  assertEquals(shop.query("select id from t"), "1,2,3");
  shop.query("drop table t");
  await night(4, 0, { require_empty: false });
  assertEquals(shop.query("select id from t"), "4");
});

testOrSkip(postgresMissing, "loads into PostgreSQL", async (t) => {
  await using server = await PostgresServer.start();
  using shop = new Shop();
  const { sql, url } = server;
  const query = async (text: string) =>
    `${(await sql.unsafe(text).values()).map((row) => row.join(" "))}`;
  const postgres = (table: string, more = {}) => ({
    connector: { postgres: { url, table, ...more } },
  });

  await t.step(
    "a date gets a format, and a local time loses its offset in a function",
    async () => {
      await sql`create table invoices (due date, at timestamp)`;
      shop.write(
        "in.jsonl",
        '{"due":"03/04/2026","at":"2026-04-01T10:00:00+02:00"}\n',
      );
      const out = postgres("invoices");
      assertMatch(
        await shop.pipeline({ read: file("in.jsonl"), out }).ends(1),
        /"due".*format/,
      );
      const read = file("in.jsonl", {
        types: { due: { type: "date", format: "%d/%m/%Y" } },
      });
      const local = {
        function:
          "export default ({ json }) => ({ json: { ...json, at: json.at.slice(0, 19) } })",
      };
      await shop.pipeline({ read, local, out }).ends(0);
      assertEquals(
        await query("select due::text, at::text from invoices"),
        "2026-04-03 2026-04-01 10:00:00",
      );
    },
  );

  await t.step("the user gets UPDATE on a sequence", async () => {
    await sql.unsafe(
      `create table users (id serial primary key); create user loader password 'elephant';
      grant select, insert on users to loader; grant usage on users_id_seq to loader`,
    );
    const out = postgres("users", {
      url: url.replace("//postgres", "//loader"),
    });
    shop.write("in.jsonl", '{"id":41}\n').pipeline({
      read: file("in.jsonl"),
      out,
    });
    const [, grant] = /(Grant UPDATE ON SEQUENCE \w+)/.exec(
      await shop.ends(78, "once p.yaml --wait 0s"),
    )!;
    assertEquals(await query("select count(*) from users"), "0");
    await sql.unsafe(`${grant} to loader`);
    await shop.ends(0);
    assertEquals(
      await query("insert into users default values returning id"),
      "42",
    );
  });

  await t.step("a sequence follows the ids of a plain copy", async () => {
    await sql`create table taken (id serial primary key, pad text)`;
    // Only a large input goes to COPY as blocks.
    const pad = "x".repeat(Math.ceil(4 * blockStepBytesMin / 30_000));
    const rows = Array.from({ length: 30_000 }, (_, n) => `${n + 1},${pad}\n`);
    shop.write("in.csv", `id,pad\n${rows.join("")}`);
    await shop.ends(0, `copy in.csv ${url} --table taken --append`);
    assertEquals(
      await query("insert into taken default values returning id"),
      "30001",
    );
  });

  await t.step("a second load is refused after an outage too", async () => {
    await sql`create table loaded as select 1 as id`;
    await using door = new TcpProxy(server.port);
    door.kill();
    const out = postgres("loaded", {
      url: url.replace(`:${server.port}/`, `:${door.port}/`),
    });
    shop.write("in.jsonl", '{"id":1}\n')
      .pipeline({ read: file("in.jsonl"), out });
    assertMatch(await shop.ends(69, "once p.yaml --wait 0s"), /"out" waited/);
    await using run = shop.start("once p.yaml");
    await run.line("Stage waiting");
    door.restart();
    assertEquals(await run.ended(), 78);
    assertEquals(await query("select id from loaded"), "1");
  });

  await t.step("a cell with a document becomes that document", async () => {
    await sql`create table cells (doc jsonb)`;
    shop.write("in.csv", 'doc\n"{""a"":7}"\n[not JSON]\n');
    await shop.ends(0, `copy in.csv ${url} --table cells --append`);
    assertEquals(
      await query("select jsonb_typeof(doc) from cells order by 1"),
      "object,string",
    );
  });

  await t.step(
    "a name in capitals finds its table, whose sequence follows a replace",
    async () => {
      await sql`create table METERS (id int generated always as identity, kwh int)`;
      shop.write("in.csv", "id,kwh\n7,140\n");
      await shop.ends(0, `copy in.csv ${url} --table METERS --replace`);
      await sql`insert into METERS (kwh) values (0)`;
      assertEquals(
        await query("select * from METERS order by id"),
        "7 140,8 0",
      );
    },
  );

  await t.step(
    "a copy keeps the nulls of JSON, and lets the target compute its columns",
    async () => {
      for (const count of [3, 30_000]) {
        const [from, to] = [`docs${count}`, `copied${count}`];
        await sql.unsafe(`create table ${from} (
          id serial primary key, b jsonb, j json, pad text, twice int generated always as (2 * id) stored);
        create table ${to} (id serial primary key, b jsonb, j json, pad text, twice int generated always as (2 * id) stored);
        insert into ${from} select n, doc::jsonb, doc::json, repeat('x', 100) from generate_series(1, ${count}) n,
          lateral (select case when n in (2, ${count}) then 'null' when n % 2 = 0 then '{}' end as doc) as docs;
        analyze ${from}`);
        await shop.ends(
          0,
          `copy ${url} ${url} --table ${from} --into ${to} --append`,
        );
        const summary = (table: string) =>
          query(
            `select b::text, j::text, count(*), sum(twice::bigint) from ${table} group by 1, 2 order by 1`,
          );
        assertEquals(await summary(to), await summary(from));
        assertEquals(
          await query(`select nextval('${to}_id_seq')`),
          `${count + 1}`,
        );
      }
      await shop.ends(0, `copy ${url} shop.db --table docs3`);
      assertEquals(
        shop.query("select quote(b) from docs3"),
        "NULL,'null','null'",
      );
    },
  );
});
