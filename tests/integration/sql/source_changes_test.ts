/** Goal: a new column and a changed key leave no wrong row in a user's table. Method: each SQL sink, and `once`. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { mysqlSink } from "../../../lib/connectors/mysql/definition.ts";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import type { SinkDriver } from "../../../lib/connectors/shared/contract/contract.ts";
import type { Spec } from "../../../lib/connectors/shared/contract/definition.ts";
import type { Feeders } from "../../../lib/connectors/shared/contract/facts.ts";
import { sqliteSink } from "../../../lib/connectors/sqlite/definition.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { Runs } from "../query/runs.ts";
import { type Database, startSqlite } from "../replace/databases.ts";
import { mysqlDatabase } from "../replace/mysql.ts";
import { startPostgres } from "../replace/postgres.ts";

const specs: Readonly<Record<Database["connector"], Spec>> = {
  postgres: postgresSink,
  mysql: mysqlSink,
  sqlite: sqliteSink,
};

function keyUpdate(before: object, after: object, row: object) {
  return {
    recordType: "s.t.update",
    payload: bytesOf(JSON.stringify(row)),
    metadata: {
      "change.old_key": JSON.stringify(before),
      "change.new_key": JSON.stringify(after),
    },
  };
}

async function assertWaits(
  write: Promise<unknown>,
  code: Code,
  words: string,
): Promise<void> {
  assertEquals(
    (await assertRejects(() => write, ConveyorError, words)).code,
    code,
  );
}

async function checkSink(db: Database, t: Deno.TestContext): Promise<void> {
  const spec = specs[db.connector];
  const driver = (await spec.load()).driver as SinkDriver<unknown>;
  const open = (table: string, more = {}, feeders: Feeders = "databases") =>
    openSink(
      driver,
      optionsOf(spec, { ...db.options, table, on_conflict: "update", ...more }),
      { ...stageOf(), feeders: () => Promise.resolve(feeders) },
    );
  const rows = (table: string) => db.rows(`select * from ${table} order by 1`);

  await t.step("records wait for a column, unless it is null", async () => {
    await db.run("create table orders (id int primary key, total int)");
    await using sink = await open("orders");
    assertEquals(await sink.write(['{"id":1,"total":5,"note":null}']), ["ok"]);
    const changes = [
      '{"id":1,"total":10,"note":"gift"}',
      '{"id":1,"total":25}',
    ];
    await assertWaits(
      sink.write(changes),
      Code.FailedPrecondition,
      '"note" has no column',
    );
    assertEquals(await rows("orders"), ["1 5"]);
    await db.run("alter table orders add note text");
    assertEquals(await sink.write(changes), ["ok", "ok"]);
    assertEquals(await rows("orders"), ["1 25 gift"]);
  });

  await t.step("a query repeats no row for columns that are null", async () => {
    await db.run("create table events (id int primary key, note text)");
    await db.run("insert into events values (1, 'a'), (2, null), (3, 'c')");
    const query = { query: "select * from events", cursor: "id", key: ["id"] };
    await using runs = new Runs(db, query);
    const idsAfter = async (...statements: string[]): Promise<number[]> => {
      for (const statement of statements) await db.run(statement);
      return await runs.ids();
    };
    assertEquals(await idsAfter(), [1, 2, 3]);
    assertEquals(await idsAfter("alter table events add a int"), []);
    const ids = await idsAfter(
      "alter table events add b text",
      "alter table events add größe int",
      "update events set a = 1 where id = 1",
      "update events set b = 'xy' where id = 3",
      "insert into events (id) values (4)",
    );
    assertEquals([ids, await idsAfter()], [[1, 3, 4], []]);
  });

  await t.step("a notice neither waits nor is a dead letter", async () => {
    await using sink = await open("orders");
    const notice = {
      recordType: "s.t.notice",
      payload: bytesOf('{"op":"notice","table":"s.t"}'),
      metadata: { "conveyor.notice": "{}" },
    };
    assertEquals(await sink.write([notice]), ["ok"]);
    assertEquals(await rows("orders"), ["1 25 gift"]);
  });

  await t.step("a stray field stops no other record", async () => {
    await using hooks = await open("orders", {}, "senders");
    await using lines = await open("orders", {}, "others");
    await using asked = await open("orders", { unknown_fields: "dead_letter" });
    for (const sink of [hooks, lines, asked]) {
      const results = await sink.write(['{"id":2,"x":1}', '{"id":3,"x":null}']);
      assertMatch(results.join(), /has no column.*,ok$/);
    }
  });

  await t.step(
    "a row moves with its own columns, also in a repeat",
    async () => {
      await db.run(
        "create table items (shop varchar(9), id int, n int, mine text, primary key (shop, id))",
      );
      await db.run("insert into items values ('a', 1, 0, 'kept')");
      await using sink = await open("items");
      const moved = { id: 2, shop: "b'\\é" };
      const changes = [
        '{"shop":"a","id":1,"n":1}',
        keyUpdate({ id: 1, shop: "a" }, moved, { ...moved, n: 2 }),
        '{"shop":"a","id":1,"n":3}',
      ];
      for (let round = 0; round < 2; round++) {
        assertEquals(await sink.write(changes), ["ok", "ok", "ok"]);
        assertEquals(await rows("items"), [
          "a 1 3 null",
          `${moved.shop} 2 2 kept`,
        ]);
      }
    },
  );

  await t.step("a key changes its case, and no newer row moves", async () => {
    await db.run(
      "create table users (mail varchar(9) primary key, v int check (v < 9), mine text)",
    );
    await db.run(
      "insert into users values ('a', 1, 'kept'), ('x', 5, 'newer')",
    );
    await using sink = await open("users", { version: "v" });
    await sink.write([
      keyUpdate({ mail: "a" }, { mail: "A" }, { mail: "A", v: 2 }),
      keyUpdate({ mail: "x" }, { mail: "y" }, { mail: "y", v: 2 }),
    ]);
    assertEquals(await rows("users"), ["A 2 kept", "x 5 newer", "y 2 null"]);
  });

  await t.step("with a version, keys that swap can be repeated", async () => {
    await db.run("create table seats (id int primary key, v int, mine text)");
    await db.run("insert into seats values (1, 0, 'a'), (2, 0, 'b')");
    await using sink = await open("seats", { version: "v" });
    const swap = [[1, 3], [2, 1], [3, 2]].map(([before, id], at) =>
      keyUpdate({ id: before }, { id }, { id, v: at + 1 })
    );
    for (const first of [0, 0, 1, 2]) {
      await sink.write(swap.slice(first));
      assertEquals(await rows("seats"), ["1 2 b", "2 3 a"]);
    }
  });

  await t.step("no change passes one that its columns refuse", async () => {
    const strict = db.connector === "sqlite" ? "strict" : "";
    await db.run(
      `create table stock (id int primary key, n int check (n <> 7), gone int not null) ${strict}`,
    );
    await using hooks = await open("stock", {}, "senders");
    await using sink = await open("stock", {}, "changes");
    const later = '{"id":1,"n":25,"gone":0}';
    const wider = '{"id":1,"n":"many","gone":0}';
    for (const refused of ['{"id":1,"n":10}', wider]) {
      await assertWaits(
        sink.write([refused, later]),
        Code.Aborted,
        "Later changes wait",
      );
      assertMatch((await hooks.write([refused])).join(), /refused|must be/);
    }
    assertEquals(await rows("stock"), []);
    const [bad, good] = await sink.write(['{"id":2,"n":7,"gone":0}', later]);
    assertMatch(`${bad} ${good}`, /refused the row.* ok$/s);
    await db.run("drop table stock");
    await db.run("create table stock (id int primary key, n text, gone int)");
    assertEquals(await sink.write([wider, '{"id":2,"n":10}']), ["ok", "ok"]);
    assertEquals(await rows("stock"), ["1 many 0", "2 10 null"]);
  });

  await t.step("no record passes a key that cannot change", async () => {
    await using sink = await open("users");
    const later = '{"mail":"b","v":3}';
    const refused = keyUpdate({ mail: "A" }, { mail: "b" }, {
      mail: "b",
      v: 9,
    });
    await assertWaits(
      sink.write([refused, later]),
      Code.Aborted,
      "later records wait",
    );
    const renamed = keyUpdate({ name: "A" }, { name: "b" }, { mail: "b" });
    await assertWaits(
      sink.write([renamed, later]),
      Code.Aborted,
      "cannot move",
    );
    assertEquals(await rows("users"), ["A 2 kept", "x 5 newer", "y 2 null"]);
  });
}

Deno.test("a user's table in SQLite", async (t) => {
  await using db = await startSqlite();
  await checkSink(db, t);
});

testOrSkip(postgresMissing, "a user's table in PostgreSQL", async (t) => {
  await using db = await startPostgres();
  await checkSink(db, t);
});

for (const flavor of ["mysql", "mariadb"] as const) {
  testOrSkip(mysqlMissing(flavor), `a user's table in ${flavor}`, async (t) => {
    await using db = mysqlDatabase(await MySqlServer.start(flavor));
    await checkSink(db, t);
  });
}

Deno.test("a run waits for the column of a query or a header", async () => {
  await using shop = await startSqlite();
  await shop.run(
    `create table orders (id int primary key, total int, note text);
    insert into orders values (1, 10, 'gift')`,
  );
  const sources = [
    {
      sqlite: {
        ...shop.options,
        query: "select * from orders",
        cursor: "id",
        key: ["id"],
      },
    },
    { file: { path: "in.csv" } },
  ];
  for (const connector of sources) {
    await using report = await startSqlite();
    using folder = new OnceFolder().write(
      "in.csv",
      "id,total,note,empty\n1,10,gift,\n",
    );
    await report.run("create table t (id int primary key, total int)");
    const sink = { ...report.options, table: "t", on_conflict: "update" };
    folder.pipeline({
      read: { connector },
      out: { connector: { sqlite: sink } },
    });
    await folder.once("--data-dir state --wait 1s", 78);
    await report.run("alter table t add note text");
    await folder.once("--data-dir state");
    assertEquals(await report.rows("select * from t"), ["1 10 gift"]);
  }
});

Deno.test("a query's row that its column refuses leaves no dead letter with old values", async () => {
  await using shop = await startSqlite();
  await using report = await startSqlite();
  using folder = new OnceFolder();
  await shop.run(`create table orders (id int primary key, total int, at int);
    insert into orders values (1, null, 1)`);
  await report.run(
    "create table t (id int primary key, total int not null, at int)",
  );
  const query = { query: "select * from orders", cursor: "at", key: ["id"] };
  const sink = { ...report.options, table: "t", on_conflict: "update" };
  folder.pipeline({
    read: { connector: { sqlite: { ...shop.options, ...query } } },
    out: { connector: { sqlite: sink } },
  });
  await folder.once("--data-dir state --wait 1s", 78);
  await shop.run("update orders set total = 25, at = 2");
  await folder.once("--data-dir state");
  assertEquals(await report.rows("select * from t"), ["1 25 2"]);
});

Deno.test("a long overlap with equal rows is not repeated for a new column", async () => {
  await using shop = await startSqlite();
  await shop.run(`create table t as with recursive n(i) as
    (select 0 union all select i + 1 from n where i < 9999) select i / 2 as id from n`);
  const query = { query: "select * from t", cursor: "id", key: ["id"] };
  await using runs = new Runs(shop, { ...query, overlap: 9_001 });
  assertEquals((await runs.ids()).length, 10_000);
  await shop.run("alter table t add note text");
  assertEquals([await runs.ids(), await runs.ids()], [[], []]);
});
