/** `create: true` in SQLite. */
import { assertEquals, assertMatch } from "@std/assert";
import { sqliteSink } from "../../../lib/connectors/sqlite/definition.ts";
import { decimalType } from "../../../lib/connectors/shared/column_types/data_type.ts";
import { sharedSteps, trialOf } from "../sql/created_tables.ts";
import { announcing, cells, typedSteps } from "../sql/typed_tables.ts";
import { SqliteFile } from "./file.ts";

Deno.test("create in sqlite", async (t) => {
  using file = new SqliteFile();
  const { path } = file;
  const trial = await trialOf(sqliteSink, { path }, (sql) => file.values(sql));
  const { open, rows } = trial;
  const typesOf = (table: string) =>
    rows(`select type from pragma_table_info('${table}')`);
  await sharedSteps(t, trial);
  await typedSteps(t, trial, typesOf);

  await t.step(
    "stores numbers as numbers, unless that loses a digit",
    async () => {
      const decimal = decimalType(38, 20), long = "0.12345678901234567891";
      const stage = await announcing({
        double: { kind: "double" },
        price: decimal,
        rate: decimal,
      });
      await using sink = await open("numbers", {}, stage);
      const row = {
        n: "9007199254740993",
        id: "10000000000000000000",
        double: "5",
        price: "1.50",
        rate: long,
        far: "-inf",
        day: "2026-01-31",
      };
      await sink.write([cells(row)]);
      assertEquals(
        (await typesOf("numbers")).join(),
        "INTEGER,TEXT,REAL,REAL,TEXT,REAL,TEXT",
      );
      assertEquals(file.values("select * from numbers where day < '2027'"), [
        [9007199254740993n, row.id, 5, 1.5, long, -Infinity, row.day],
      ]);
      assertMatch(stage.logged.join(), /is text.*"id".*is text.*"rate"/s);
    },
  );

  await t.step("keeps what belongs to a table when it widens", async () => {
    await using sink = await open("orders", { key: ["id"] });
    await sink.write(['{"id":7,"n":1}', '{"id":8,"n":2}']);
    file.exec(`delete from orders where id = 7;
      alter table orders add column own integer default 3;
      alter table orders add column twice as (2 * n);
      create unique index by_n on orders (n);
      create view total as select sum(n) from orders;
      create table lines (id references orders on delete cascade);
      insert into lines values (8);
      create trigger noted after insert on orders begin insert into lines values (new.id); end`);
    const outcomes = await sink.write(['{"id":9,"n":0.5}', '{"id":10,"n":2}']);
    assertMatch(outcomes.join(), /^ok,.*UNIQUE/);
    assertEquals(await rows("select rowid, * from orders"), [
      "2|8|2|3|4",
      "3|9|0.5|3|1",
    ]);
    assertEquals(await rows("select * from lines, total"), ["8|2.5", "9|2.5"]);
    assertEquals(await rows("pragma foreign_key_check"), []);
    assertEquals(await rows("pragma integrity_check"), ["ok"]);
  });
});
