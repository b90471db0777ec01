/** What is special to a mirror in SQLite. The first steps make their own records, and the last ones run a pipeline. */
import { assertEquals, assertMatch } from "@std/assert";
import { sqliteSink } from "../../../lib/connectors/sqlite/definition.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { Changes } from "./changes.ts";
import { MigratingTable } from "./migrating_table.ts";
import { migrationSteps } from "./store_migrations.ts";
import { pipelineSteps, stop, trialOf } from "./store_steps.ts";
import { sqliteTarget } from "./stores.ts";

testOrSkip(postgresMissing, "sqlite mirror", async (t) => {
  await using target = sqliteTarget();
  const trial = await trialOf(sqliteSink, target), { file } = target;
  const { open, rows } = trial;

  await t.step("apply names the triggers of its tables", async () => {
    await using sink = await open("watched");
    await sink.write(new Changes("watched").start());
    file.exec(
      "create trigger audit after insert on PUBLIC_watched begin select 1; end",
    );
    assertMatch(
      `${await trial.check("watched")}`,
      /: audit on public_watched\. They see/i,
    );
    assertEquals(await trial.check("unwatched"), []);
  });

  await t.step("writes nothing of a refused batch, and goes on", async () => {
    const c = new Changes("refused");
    await using sink = await open("refused");
    await sink.write(c.start());
    file.exec("create unique index one on public_refused (email)");
    const records = [1, 2].map((id) => c.put({ id, email: "a" }));
    assertMatch(
      await stop(sink.write(records)),
      /"public.refused" with the key {"id":2}.*UNIQUE/,
    );
    assertEquals(await rows("refused"), []);
    file.exec("drop index one");
    await sink.write(records);
    assertEquals(await rows("refused", ["id"]), ["1", "2"]);
  });

  await t.step("keeps the 007 of a function, also in a key", async () => {
    const c = new Changes("zeros");
    c.table = { ...c.table, columns: [["id", "bigint"], ["n", "integer"]] };
    await using sink = await open("zeros");
    await sink.write(
      [...c.start(), c.put({ id: 1, n: 7 }), c.put({ id: 2, n: "007" })],
    );
    assertEquals(await rows("zeros", ["id", "n"]), ["1,7", "2,007"]);
    await sink.write([c.put({ id: "01" }), c.remove(2)]);
    assertEquals(await rows("zeros", ["id", "n"]), ["01,", "1,7"]);
  });

  await t.step("ignores padding only while the source does", async () => {
    const table = new MigratingTable("padded", trial.openFor);
    const id = ["id", "character(2)"] as const;
    const added = ["d", "character(3)"] as const;
    const found = (condition: string) =>
      file.values(`select 1 from public_padded where ${condition}`).length;
    table.take({ columns: { 1: id, 2: ["c", "character(4)"] } });
    await table.copy([{ id: "1 ", c: "ab  " }]);
    assertEquals(found("id = '1' and c = 'ab' and length(c) = 4"), 1);
    await table.migrate({
      columns: { ...table.columns, 3: added },
      fill: "x  ",
    });
    assertEquals(found("d = 'x'"), 1);
    for (const [type, count] of [["text", 0], ["character(3)", 1]] as const) {
      await table.migrate({ columns: { ...table.columns, 2: ["c", type] } });
      await table.copy([{ id: "1 ", c: "ab ", d: "x  " }]);
      assertEquals([found("c = 'ab '"), found("c = 'ab'")], [1, count]);
    }
  });

  await t.step(
    "keeps a computed field if an update omits a value",
    async () => {
      const c = new Changes("computed");
      await using sink = await open("computed");
      await sink.write([
        ...c.start(),
        ...[1, 2].map((id) => c.put({ id, big: "a b", words: 2 })),
      ]);
      await sink.write([c.move(1, 3), c.put({ id: 2, big: null })]);
      assertEquals(await rows("computed", ["id", "words"]), ["2,", "3,2"]);
    },
  );

  await t.step("decimals compare, and widen without a loss", async () => {
    const c = new Changes("prices");
    const columns = [["id", "numeric(20,2)"], ["n", "numeric"]] as const;
    c.table = { ...c.table, columns };
    await using sink = await open("prices");
    await sink.write([
      ...c.start(),
      c.put({ id: "9.90", n: "0.0000001" }),
      c.put({ id: "11.00", n: "2" }),
    ]);
    file.exec(`create index by_n on public_prices (n);
      create view best as select max(id), sum(id > 9), max(n) from public_prices`);
    assertEquals(file.values("select * from best"), [[11, 2n, 2]]);
    const long = "123456789012345678.91";
    await sink.write([c.put({ id: long, n: long }), c.put({ id: "11.00" })]);
    assertEquals(
      await rows("prices", ["id", "n"]),
      ["11.00,", `${long},${long}`, "9.90,0.0000001"],
    );
    assertEquals(
      file.values("select count(*) from best, pragma_index_info('by_n')"),
      [[1n]],
    );
  });

  await t.step(
    "waits at a table with another key until it is dropped",
    async () => {
      const c = new Changes("other"),
        records = [...c.start(), c.put({ id: 1 })];
      file.exec("create table public_other (id int, email text primary key)");
      await using sink = await open("other");
      assertMatch(
        await stop(sink.write(records)),
        /another key.*Rename or drop it/,
      );
      file.exec("drop table public_other");
      await sink.write(records);
      assertEquals(await rows("other", ["id"]), ["1"]);
    },
  );

  await t.step("keep_text keeps the zeros of a decimal", async () => {
    const c = new Changes("texts");
    c.table = { ...c.table, columns: [["id", "numeric(5,2)"]] };
    await using sink = await open("texts", { keep_text: true });
    await sink.write([...c.start(), c.put({ id: "1.50" })]);
    await using later = await open("texts");
    await later.write([c.announce({ hasCopy: true }), c.put({ id: "2.00" })]);
    assertEquals(await rows("texts", ["id"]), ["1.50", "2.00"]);
  });

  await t.step(
    "sets a dropped column aside for its name in another case",
    async () => {
      const table = new MigratingTable("cased", trial.openFor);
      await table.copy([{ id: 1, email: "old" }]);
      await table.migrate({
        columns: { 1: ["id", "integer"], 3: ["eMail", "text"] },
      });
      const [[id, old, , added]] = file.values(
        "select * from public_cased",
      ) as [unknown[]];
      assertEquals([id, old, added], [1n, "old", null]);
    },
  );

  await t.step("only one table waits for a swap that fails", async () => {
    const table = new MigratingTable("held", trial.openFor);
    await table.copy([{ id: 1, email: "a" }]);
    await table.migrate({ key: ["email"] });
    const [[next]] = file.values(
      "select name from sqlite_schema where name glob 'public_held_new_*' and type = 'table'",
    ) as [[string]];
    const aside = next.replace("_new_", "_old_");
    file.exec(`create table ${aside} (n)`);
    await table.copy([{ id: 2, email: "b" }]);
    assertMatch(await table.waitsFor(), /already another table.*Mend that/);
    await table.migrate({});
    assertEquals([await rows("held", ["id"]), table.requests], [["1"], 1]);
    file.exec(`drop table ${aside}`);
    await table.migrate({});
    assertEquals([await rows("held", ["id"]), table.requests], [["2"], 2]);
    await table.copy([{ id: 3, email: "c" }]);
    assertEquals(
      [await rows("held", ["id"]), await table.waitsFor()],
      [["3"], ""],
    );
  });

  await t.step("keeps the types that the user has chosen", async () => {
    file.exec(
      `create table public_theirs (id integer primary key, flag bool, at datetime, price decimal, ip inet)`,
    );
    const table = new MigratingTable("theirs", trial.openFor);
    const types = () =>
      `${
        file.values(
          "select type from pragma_table_info('public_theirs') where cid between 1 and 3",
        )
      }`;
    const columns = {
      1: ["id", "integer"],
      2: ["flag", "smallint"],
      3: ["at", "timestamp without time zone"],
      4: ["price", "numeric(30,2)"],
      5: ["ip", "text"],
    } as const;
    table.take({ columns });
    const row = {
      id: 1,
      flag: 1,
      at: "2026-01-02T03:04:05",
      price: "1.50",
      ip: "10.0.0.1",
    };
    await table.copy([row]);
    assertEquals(await trial.differences(table.changes.put(row)), []);
    assertEquals(
      await trial.differences(table.changes.put({ ...row, price: "1.51" })),
      ["price"],
    );
    assertEquals(file.values("select flag, at, price from public_theirs"), [[
      1n,
      row.at,
      1.5,
    ]]);
    const price = "1234567890123456800.25";
    await table.migrate({}, { ...row, price });
    await table.migrate({});
    const wait = await table.waitsFor();
    assertMatch(wait, /"price" has the type decimal.*"1234567890123456800.25"/);
    assertEquals([types(), table.requests], ["bool,datetime,decimal", 0]);
    file.exec(wait.split("run at the target: ")[1]!);
    await table.migrate({});
    assertEquals(table.requests, 1);
    await table.copy([{ ...row, price }]);
    assertEquals(await rows("theirs", ["price"]), [price]);
    await table.migrate({ columns: { ...columns, 2: ["flag", "text"] } });
    await table.copy([{ ...row, flag: "007" }]);
    assertEquals(await rows("theirs", ["flag"]), ["007"]);
  });

  await migrationSteps(t, sqliteSink, target);
  await pipelineSteps(t, target);
});
