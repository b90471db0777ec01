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

  await t.step("many rows move, also in a chain and in a swap", async () => {
    await db.run("create table berths (id int primary key, v int, mine int)");
    await db.run(
      `insert into berths values ${
        [1, 2, 3, 4, 5].map((id) => `(${id}, ${id === 5 ? 9 : 1}, ${id})`)
      }`,
    );
    await using sink = await open("berths", { version: "v" });
    const move = async (...pairs: [number, number][]) => {
      const changes = pairs.map(([old, id]) =>
        keyUpdate({ id: old }, { id }, { id, v: 2 })
      );
      assertEquals(await sink.write(changes), pairs.map(() => "ok"));
      return (await rows("berths")).join();
    };
    for (let round = 0; round < 2; round++) {
      assertEquals(
        await move([1, 11], [2, 12], [3, 4], [5, 15], [6, 16]),
        "4 2 4,5 9 5,11 2 1,12 2 2,15 2 null,16 2 null",
      );
    }
    assertEquals(
      await move([11, 0], [12, 11], [0, 12], [4, 20], [20, 21]),
      "5 9 5,11 2 2,12 2 1,15 2 null,16 2 null,21 2 4",
    );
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
    const refused = keyUpdate(
      { mail: "A" },
      { mail: "b" },
      { mail: "b", v: 9 },
    );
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

testOrSkip(
  postgresMissing,
  "PostgreSQL moves rows together, unless their order counts",
  async (t) => {
    await using db = await startPostgres();
    const driver = (await postgresSink.load()).driver as SinkDriver<unknown>;
    const move = async (table: string, ...pairs: [string, string][]) => {
      const options = { ...db.options, table, on_conflict: "update" };
      await using sink = await openSink(
        driver,
        optionsOf(postgresSink, options),
        stageOf(),
      );
      const changes = pairs.map(([old, id]) =>
        keyUpdate({ id: old }, { id }, { id, n: 1 })
      );
      assertEquals(await sink.write(changes), pairs.map(() => "ok"));
    };

    await t.step("the statements do not grow with the moves", async () => {
      // `cmin` is the number of the statement that has last written a row.
      await db.run(`create table many (id text primary key, n int, mine int);
      insert into many select 'old"' || g, 0, g from generate_series(1, 200) as g`);
      await move(
        "many",
        ...Array.from(
          { length: 200 },
          (_, k): [string, string] => [`old"${k + 1}`, `new${k + 1}`],
        ),
      );
      assertEquals(
        await db.rows(
          "select count(*), count(distinct cmin::text) from many where id = 'new' || mine and n = 1",
        ),
        ["200 1"],
      );
    });

    await t.step("only the server knows that two keys are equal", async () => {
      await db.run(
        `create collation anycase (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
      create table mails (id text collate anycase primary key, n int, mine text);
      insert into mails values ('a', 0, 'first'), ('b', 0, 'second')`,
      );
      await move("mails", ["b", "c"], ["a", "B"]);
      assertEquals(await db.rows("select * from mails order by 1"), [
        "B 1 first",
        "c 1 second",
      ]);
    });

    await t.step("a trigger sees each update behind its move", async () => {
      await db.run(`create table watched (id text primary key, n int);
      insert into watched values ('a', 0), ('b', 0);
      create table seen (at serial, what text);
      create function note() returns trigger language plpgsql as
        'begin insert into seen (what) values (new.id || new.n); return new; end';
      create trigger note after update on watched for each row execute function note()`);
      await move("watched", ["a", "x"], ["b", "y"]);
      assertEquals(await db.rows("select what from seen order by at"), [
        "x0",
        "x1",
        "y0",
        "y1",
      ]);
    });
  },
);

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
