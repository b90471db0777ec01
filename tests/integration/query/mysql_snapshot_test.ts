/** Copies many tables from one snapshot of MySQL and MariaDB, and into them. */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
  numbersBelow,
} from "../../fixtures/servers/mysql.ts";
import { Runs } from "./runs.ts";
import { assertSameBothWays, copy, eachTable } from "./snapshots.ts";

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
        assertEquals(
          [await contentOf("a"), await contentOf("b")],
          [expected, expected],
        );
        await copy(
          folder,
          { mysql: { url, query: "select 1 as n" } },
          { mysql: { url, table: "one.t", create: true } },
        );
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

    await t.step("with definitions, a copy is the same table", async () => {
      await server.query(
        "create database app",
        `create table app.users (id int unsigned auto_increment primary key, name char(8) not null unique,
          mood enum('sad', 'ok') default 'ok', born year, seen datetime(3) default current_timestamp(3),
          note text, boss int unsigned, key (note(9)), constraint up foreign key (boss) references users (id)
        ) auto_increment = 50`,
        "insert into app.users (id, name, born, boss) values (2, 'Bob', 0, null), (1, 'Ann', 1990, 2)",
      );
      const source = { mysql: { url, snapshot: ["app.*"], definitions: true } };
      const mysql = {
        url: server.url,
        table: `d.${eachTable}`,
        create: true,
        replace: true,
      };
      assertEquals(
        /left_out/.test(await copy(folder, source, { mysql })),
        false,
      );
      await server.query(
        "alter table app.users modify name char(20) not null",
        "update app.users set name = 'A longer name' where id = 1",
      );
      await copy(folder, source, { mysql });
      const shapeOf = async (database: string) =>
        (await server.client(
          `show create table ${database}.users; select * from ${database}.users`,
        ))
          .replace(
            / (CHARACTER SET|DEFAULT CHARSET|COLLATE)[ =]\w+| COMMENT[ =]'Conveyor copied.*?'/g,
            "",
          );
      assertEquals(await shapeOf("d"), await shapeOf("app"));
      const sqlite = { path: "app.db", table: eachTable, create: true };
      assertMatch(
        await copy(folder, source, { sqlite }),
        /ignore their case.*users .name, .*note/,
      );
    });

    await t.step("a text of SQLite can be unique, and a parent", async () => {
      {
        using file = new DatabaseSync(`${folder.path}/texts.db`);
        file.exec(
          `create table tags (id integer primary key, name text not null unique, free);
          create table uses (tag text default 'a' references tags (name), price numeric(6, 2));
          insert into tags values (3, 'a', 1); insert into uses values ('a', 0.1), ('a', 0.2)`,
        );
      }
      const report = await copy(folder, {
        sqlite: { path: "texts.db", snapshot: ["*"], definitions: true },
      }, {
        mysql: { url: server.url, table: `e.${eachTable}`, create: true },
      });
      assertEquals(/left_out/.test(report), false, report);
      await server.query(
        "insert into e.tags (name) values ('b')",
        "insert into e.uses () values ()",
      );
      assertEquals(
        await server.value(
          `select concat_ws(' ', sum(price), count(tag), (select max(id) from e.tags),
          (select count(*) from information_schema.referential_constraints where constraint_schema = 'e')) from e.uses`,
        ),
        "0.30 3 4 1",
      );
    });

    await t.step("writes during the read are in no table", async () => {
      await server.query(
        "create database bank",
        `create table bank.a as select n, repeat('x', 10000) as note from ${
          numbersBelow(2_000)
        }`,
        "create table bank.b as select 2000 as total",
      );
      await using runs = new Runs(
        { connector: "mysql", options: { url } },
        { snapshot: ["bank.*"] },
      );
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
      using odd = new DatabaseSync(`${folder.path}/odd.db`);
      assertEquals(odd.prepare("select doc from b").get()!.doc, "null");
    });

    await t.step("blocks stand for the same records", async () => {
      const values = {
        "tinyint": "-128, 0",
        "int(6) zerofill": "42, 0",
        "bigint unsigned": "18446744073709551615, 1",
        "decimal(30, 10)": "-0.5, 0.25",
        "float": "0.1, 1e30",
        "double": "1e-300, 0",
        "bit(9)": "257, 0",
        "year": "0, 2026",
        "date": "'2026-01-31', '2026-02-00'",
        "datetime(6)": "'2026-01-31 10:00:00.120', 0",
        "timestamp(3) null": "'2026-01-31 10:00:00', 0",
        "time(1)": "'-100:00:01.5', 0",
        "json": `'{"a": "b\\\\n\\\\\\\\"}', 'null'`,
        "text": "concat(char(8, 9, 10, 13, 92, 78 using utf8mb4), 'ë😀'), ''",
        "char(4)": "'null', _utf8mb4 0xefbbbf41",
        "varchar(4) character set latin1": "'é', 'NULL'",
        "enum('a', 'b')": "'a', 'b'",
        "blob": "0x005c0aff, ''",
      };
      await server.query(
        "create database kinds",
        "set sql_mode = ''",
        `create table kinds.a (${
          Object.keys(values).map((type, n) => `c${n} ${type}`)
        }, note longtext)`,
        `insert into kinds.a select ${
          Object.values(values).map((both) =>
            `case n % 3 when 0 then ${
              both.replace(/, (?=[^,]*$)/, " when 1 then ")
            } end`
          )
        }, repeat('x', if(n = 2500, 1000000, 100)) from ${numbersBelow(3_000)}`,
        "create table kinds.b as select 1 as n",
        `create table kinds.zeros as select concat(repeat('x', 500), char(0 using utf8mb4)) as text from ${
          numbersBelow(2_000)
        }`,
      );
      const { lines } = await assertSameBothWays(
        { connector: "mysql", options: { url } },
        { snapshot: ["kinds.*"] },
      );
      assert(lines.length > 1_000_000 && !lines.includes("\0"));
    });

    await t.step("a text with JSON becomes a document", async () => {
      await server.query(
        `create table odd.texts as select '{"a":\\n1}' as doc`,
        "create table odd.docs (doc json)",
      );
      await copy(
        folder,
        { mysql: { url, snapshot: ["odd.texts"] } },
        { mysql: { url: server.url, table: "odd.docs" } },
      );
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
