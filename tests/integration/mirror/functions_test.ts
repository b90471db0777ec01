/** Goal: functions get and give right changes. Method: `once` on a real server. */
import { DatabaseSync } from "node:sqlite";
import { serveTransform } from "@conveyor/grpc/connector";
import { assertEquals, assertMatch } from "@std/assert";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";

class Shop extends OnceFolder {
  query(text: string): string {
    using db = new DatabaseSync(`${this.path}/shop.db`);
    return db.prepare(text).all().map((it) => Object.values(it).join(" "))
      .join();
  }

  /** Resolves with all that the command has printed. */
  async ends(expected: number): Promise<string> {
    const args = ["once", "p.yaml", "--data-dir", "state"];
    const { code, stdout, stderr } = await runInProcess("conveyor", args, {
      cwd: this.path,
    });
    assertEquals(code, expected, stdout + stderr);
    return stdout + stderr;
  }

  chain(source: object, code: string, sink: object): void {
    this.pipeline({
      read: { connector: { postgres: source } },
      change: { function: `export default ${code}` },
      out: { connector: { sqlite: { path: "shop.db", ...sink } } },
    });
  }
}

testOrSkip(postgresMissing, "changes and functions", async (t) => {
  await using server = await PostgresServer.start();
  const { url, sql } = server;

  await t.step(
    "a mirror has the rows that the function keeps as inserts",
    async () => {
      using shop = new Shop();
      await sql.unsafe(
        `create table people (id bigint primary key, agrees bool, name text);
      insert into people select n, n <> 3, 'a' from generate_series(1, 6) n;
      insert into people values (9007199254740993, true, 'a');
      create table archive (id int primary key, name text); insert into archive values (1, 'a'), (2, 'a')`,
      );
      shop.chain(
        { url, tables: ["people", "archive"], existing_rows: true },
        `(record) => {
      const { op, table, after } = record.json;
      if (table === "public.people") return !after || after.agrees ? record : null;
      return op === "insert" ? record : null;
    }`,
        { mirror: true },
      );
      await shop.ends(0);
      await sql.unsafe(
        `update people set agrees = false where id in (2, 6, 9007199254740993);
      update people set agrees = true where id in (3, 6);
      update people set agrees = false, id = 40 where id = 4;
      delete from people where id = 5;
      delete from archive where id = 1; update archive set id = 3, name = 'b'`,
      );
      await shop.ends(0);
      assertEquals(
        shop.query("select id || '' from public_people order by id"),
        "1,3,6",
      );
      assertEquals(
        shop.query("select id, name from public_archive order by id"),
        "1 a,3 b",
      );
    },
  );

  /** Deletes the orders 1, which is paid, and 3. The mirror must then have `ids`. */
  const assertKept = async (
    table: string,
    keeps: string,
    identity: string,
    ids: string,
  ) => {
    using shop = new Shop();
    await sql.unsafe(
      `create table ${table} (id int primary key, state text); alter table ${table} replica identity ${identity};
      insert into ${table} values (1, 'paid'), (2, 'paid'), (3, 'open')`,
    );
    shop.chain(
      { url, tables: [table], existing_rows: true, slot: table },
      `(record) => (${keeps})(record.json) ? record : null`,
      { mirror: true },
    );
    await shop.ends(0);
    await sql.unsafe(`delete from ${table} where id <> 2`);
    await shop.ends(0);
    assertEquals(
      shop.query(`select id from public_${table} order by id`),
      ids,
      keeps,
    );
    await until(async () =>
      (await sql`select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name = ${table} and not active`)
        .length > 0
    );
  };
  const archive =
    "({ op, after }) => op !== 'delete' && after.state === 'paid'";

  await t.step("a dropped delete with one reading is followed", async () => {
    const cases = [
      [archive, "full", "1,2"],
      ["({ after }) => after?.state === 'paid'", "default", "2"],
      ["({ after }) => after?.state.startsWith('p')", "default", "2"],
      ["({ table }) => table === 'public.other'", "default", ""],
      [
        "({ op, after }) => op !== 'delete' && after.state.trim()",
        "default",
        "1,2,3",
      ],
    ] as const;
    for (const [n, [keeps, identity, ids]] of cases.entries()) {
      await assertKept(`clear_${n}`, keeps, identity, ids);
    }
  });

  await t.step(
    "a delete removes its row if no try shows a purpose",
    async () => {
      const keep =
        "({ op, after }) => op !== 'delete' && (after.state === undefined || after.state === 'paid')";
      const guarded = "({ after }) => after !== null && after.state === 'paid'";
      const cases = [
        [
          "({ after, before }) => (after ?? before).state === 'paid'",
          "default",
          "2",
        ],
        ["({ after }) => /* as before */ after?.state === 'paid'", "full", "2"],
        [guarded, "full", "2"],
        [archive, "default", "2"],
        [keep, "default", "1,2"],
        [keep, "full", "1,2"],
      ] as const;
      for (const [n, [keeps, identity, ids]] of cases.entries()) {
        await assertKept(`unclear_${n}`, keeps, identity, ids);
      }
    },
  );

  await t.step(
    "a reshaped delete marks its row only with another type",
    async () => {
      const row =
        "json: { id: (json.after ?? json.before).id, name: json.after?.name ?? 'gone' }";
      const results = [
        ["", "1 lamp", 1],
        ["recordType,", "1 lamp", 1],
        ["recordType: 'product',", "1 gone", 0],
      ] as const;
      await sql`create table products (id int primary key, name text)`;
      for (const [n, [type, expected, code]] of results.entries()) {
        using shop = new Shop();
        shop.query("create table t (id int primary key, name text)");
        shop.chain(
          { url, tables: ["products"], slot: `products_${n}` },
          `({ json, recordType }) => ({ ${type} ${row} })`,
          { table: "t", on_conflict: "update" },
        );
        await shop.ends(0);
        await sql.unsafe(
          "insert into products values (1, 'lamp'); delete from products",
        );
        const printed = await shop.ends(code);
        if (code !== 0) assertMatch(printed, /is a delete.*another recordType/);
        assertEquals(shop.query("select * from t"), expected);
      }
    },
  );

  await t.step("a function gets the value that an update omits", async () => {
    using shop = new Shop();
    await sql.unsafe(
      `create table posts (id text primary key, is_new bool, at timestamptz, body text);
      alter table posts alter body set storage external;
      insert into posts select n || '''é', true, now(), repeat('é', 9000 + n) from generate_series(1, 150) n`,
    );
    shop.query("create table t (size int, newer int)");
    shop.chain(
      { url, tables: ["posts"], slot: "posts" },
      "({ json }) => ({ json: { size: json.after.body.length - 9000, newer: +('newer' in json) } })",
      { table: "t", require_empty: false },
    );
    await shop.ends(0);
    await sql`update posts set is_new = false`;
    await shop.ends(0);
    assertEquals(
      shop.query("select count(*), sum(size), sum(newer) from t"),
      "150 11325 0",
    );
  });

  await t.step("a transform service counts as a function", async () => {
    using shop = new Shop();
    await sql.unsafe(
      `create table notes (id int primary key, is_shown bool, body text);
      alter table notes alter body set storage external;
      insert into notes select n, true, repeat('a', 9000) from generate_series(1, 4) n`,
    );
    await using service = await serveTransform((record) => {
      const { after } = record.json;
      return !after || after.is_shown && after.body ? record : null;
    }, { address: "127.0.0.1:0" });
    const source = {
      url,
      tables: ["notes"],
      existing_rows: true,
      slot: "notes",
    };
    shop.pipeline({
      read: { connector: { postgres: source } },
      choose: { transform: { url: `http://${service.address}` } },
      out: { connector: { sqlite: { path: "shop.db", mirror: true } } },
    });
    await shop.ends(0);
    await sql.unsafe(
      "update notes set is_shown = id % 2 = 1; delete from notes where id = 3",
    );
    await shop.ends(0);
    assertEquals(
      shop.query("select id, length(body) from public_notes"),
      "1 9000",
    );
  });
});
