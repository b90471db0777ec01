/** Copies many tables from one snapshot of MySQL and MariaDB, and into them. */
import { assertEquals, assertMatch } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
  numbersBelow,
} from "../servers/mysql.ts";
import { Runs } from "./runs.ts";
import { copy, eachTable } from "./snapshots.ts";

const tables = [
  "create table staff (id int primary key, boss int, secret int invisible, foreign key (boss) references staff (id))",
  "create table `Order Lines` (n int, staff int, price decimal(6, 2), primary key (staff, n), foreign key (staff) references staff (id))",
  "create table notes (note text)",
  "create table unused (id bigint primary key, day date)",
];

for (const flavor of flavors) {
  testOrSkip(mysqlMissing(flavor), `a snapshot of ${flavor}`, async (t) => {
    await using server = await MySqlServer.start(flavor);
    using folder = new OnceFolder();
    await server.query(
      ...tables,
      "insert into staff (id, boss, secret) values (2, null, 7), (1, 2, 8)",
      "insert into `Order Lines` values (1, 1, 19.90)",
      "insert into notes values ('007'), ('007')",
      "create view shown as select id from staff",
      "create user reader identified by 'owl'",
      "grant select on *.* to reader",
    );
    const url = server.url.replace("admin:dolphin", "reader:owl");
    const from = { mysql: { url, snapshot: ["shop.*"] } };
    const contentOf = (database: string) =>
      server.value(`select concat_ws(' ',
        (select group_concat(id, ':', secret order by id) from ${database}.staff),
        (select group_concat(price) from ${database}.\`Order Lines\`),
        (select group_concat(note) from ${database}.notes), (select count(*) from ${database}.unused),
        (select count(*) from information_schema.tables where table_schema = '${database}' and table_type <> 'VIEW'),
        (select group_concat(column_name order by cast(table_name as binary), seq_in_index)
          from information_schema.statistics where table_schema = '${database}' and index_name = 'PRIMARY'))`);
    const expected = "1:8,2:7 19.90 007,007 0 4 staff,n,id,id";
    assertEquals(await contentOf("shop"), expected);

    await t.step(
      "a missing database is created, of the URL or of the table",
      async () => {
        const url = server.url.replace(/shop$/, "a");
        await copy(folder, from, {
          mysql: { url, table: eachTable, create: true, require_empty: true },
        });
        await copy(folder, from, {
          mysql: { url, table: `b.${eachTable}`, create: true },
        });
        assertEquals([await contentOf("a"), await contentOf("b")], [
          expected,
          expected,
        ]);
        await copy(folder, { mysql: { url, query: "select 1 as n" } }, {
          mysql: { url, table: "one.t", create: true },
        });
        assertEquals(await server.count("one.t"), 1);
      },
    );

    await t.step(
      "tables with foreign keys are filled and replaced",
      async () => {
        await server.query("create database c", "use c", ...tables);
        for (const option of ["require_empty", "replace"]) {
          await copy(folder, from, {
            mysql: { url: server.url, table: `c.${eachTable}`, [option]: true },
          });
          assertEquals(await contentOf("c"), expected);
        }
      },
    );

    await t.step("writes during the read are in no table", async () => {
      await server.query(
        "create database bank",
        `create table bank.a as select n, repeat('x', 10000) as note from ${
          numbersBelow(2_000)
        }`,
        "create table bank.b as select 2000 as total",
      );
      await using runs = new Runs({ connector: "mysql", options: { url } }, {
        snapshot: ["bank.*"],
      });
      const found = await runs.run(
        Infinity,
        () => server.query("update bank.b set total = total + 1"),
      );
      assertEquals([found.length, found.at(-1)], [2_001, '{"total":2000}']);
    });

    await t.step("each column with changed values is named", async () => {
      await server.query(
        "create database odd",
        "set sql_mode = ''",
        "create table odd.a (day date, doc json)",
        "insert into odd.a values (0, 'null')",
        "create table odd.b as select * from odd.a",
      );
      const report = await copy(
        folder,
        { mysql: { url, snapshot: ["odd.*"] } },
        {
          sqlite: { path: "odd.db", table: eachTable, create: true },
        },
      );
      assertMatch(report, /0000-00-00.*odd.a.day.*0000-00-00.*odd.b.day/);
      // MariaDB's JSON is a text, which stays as it is.
      assertEquals(/null of JSON.*odd.b.doc/.test(report), flavor === "mysql");
    });

    await t.step("a text with JSON becomes a document", async () => {
      await server.query(
        `create table odd.texts as select '{"a":\\n1}' as doc`,
        "create table odd.docs (doc json)",
      );
      await copy(folder, { mysql: { url, snapshot: ["odd.texts"] } }, {
        mysql: { url: server.url, table: "odd.docs" },
      });
      assertEquals(
        await server.client("select json_value(doc, '$.a') from odd.docs"),
        "1\n",
      );
    });

    await t.step("a table without transactions is named", async () => {
      await server.query("create table loose (n int) engine = MyISAM");
      const to = {
        sqlite: { path: "shop.db", table: eachTable, create: true },
      };
      assertMatch(
        await copy(folder, from, to),
        /without transactions.*shop.loose/,
      );
    });
  });
}
