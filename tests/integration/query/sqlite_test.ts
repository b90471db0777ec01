/** The query source of `sqlite`. */
import { existsSync } from "node:fs";
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { driver } from "../../../lib/connectors/sqlite/source.ts";
import { sqliteSource } from "../../../lib/connectors/sqlite/definition.ts";
import { typeAt } from "../../../lib/connectors/shared/column_types/data_type.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { optionsOf, Reading } from "../../fixtures/drivers/direct_stage.ts";
import { openReader } from "../../fixtures/drivers/open_reader.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { SqliteFile } from "../sqlite/file.ts";
import { numbers, type Place, range, Runs } from "./runs.ts";
import { runSituations } from "./situations.ts";

function placeOf(file: SqliteFile): Place {
  const options = { path: file.path };
  return { connector: "sqlite", options, run: (sql) => file.exec(sql) };
}

Deno.test("a query of SQLite", async (t) => {
  using file = new SqliteFile();
  await runSituations(t, placeOf(file), "datetime");
});

Deno.test("a query of SQLite keeps each value, and announces the types that the values have", async () => {
  for (const encoding of ["UTF-8", "UTF-16le"]) {
    using file = new SqliteFile();
    file.exec(`pragma encoding = '${encoding}';
      create table t (i integer, r real, "it's ""x""" text, b blob, odd integer, none bigint);
      insert into t values (9223372036854775807, 0.1 + 0.2, 'é' || char(0, 10) || '"', x'00ff', 'text', null),
        (-9007199254740993, 9e999, '{"a":1}', x'', 1.5, null)`);
    await using runs = new Runs(placeOf(file), {
      query: "select *, 5.0 as five from t",
    });
    assertEquals(await runs.run(), [
      String
        .raw`{"i":9223372036854775807,"r":0.30000000000000004,"it's \"x\"":"é\u0000\n\"","b":"\\x00ff","odd":"text","none":null,"five":5}`,
      String
        .raw`{"i":-9007199254740993,"r":"Infinity","it's \"x\"":"{\"a\":1}","b":"\\x","odd":1.5,"none":null,"five":5}`,
    ]);
    const { atSource } = await runs.stage.types.load();
    assertEquals(
      ["i", "r", "b", "odd", "none", "five"].map((name) =>
        typeAt(atSource, [name]).kind
      ),
      ["long", "double", "bytes", "mixed", "long", "double"],
    );
  }
});

Deno.test("a query of SQLite has the booleans that a column declares, and leaves the times of an expression to the sinks", async () => {
  using file = new SqliteFile();
  file.exec(
    "create table t (ok boolean); insert into t values (1), (0), (null), (2), ('1 ?'); alter table t add fine boolean default 1",
  );
  await using runs = new Runs(placeOf(file), {
    query: "select ok, fine, date('now') as day from t",
  });
  assertEquals(
    (await runs.run()).map((row) => JSON.parse(row).ok),
    [true, false, null, 2, "1 ?"],
  );
  const { atSource } = await runs.stage.types.load();
  assertEquals(
    ["ok", "fine", "day"].map((name) => typeAt(atSource, [name]).kind),
    ["mixed", "boolean", "null"],
  );
});

Deno.test("a query of SQLite reads a result of 1,500 columns", async () => {
  using file = new SqliteFile();
  const row = Object.fromEntries(
    Array.from({ length: 1_500 }, (_, n) => [`c${n}`, n]),
  );
  file.exec("create table t (id)");
  const query = `select ${
    Object.entries(row).map(([name, n]) => `${n} as ${name}`)
  }`;
  await using runs = new Runs(placeOf(file), { query });
  assertEquals(await runs.run(), [JSON.stringify(row)]);
});

Deno.test("a cursor of SQLite takes times in mixed forms, and refuses numbers among texts", async () => {
  using file = new SqliteFile();
  file.exec(
    "create table t (id integer primary key, at); insert into t (at) values ('2020-10-25T02:59:00+02:00')",
  );
  const options = { query: "select * from t", cursor: "at", key: ["id"] };
  await using runs = new Runs(placeOf(file), options);
  assertEquals(await runs.ids(), [1]);
  for (
    const [n, time] of [
      "2020-10-25T02:01:00+01:00",
      "2020-10-25 01:02:00",
      "2020-10-25T01:03:00.123Z",
    ].entries()
  ) {
    file.exec(`insert into t (at) values ('${time}')`);
    assertEquals(await runs.ids(), [n + 2]);
  }
  file.exec("insert into t (at) values (1603588000)");
  const { message } = await rejection(runs.run(), Code.FailedPrecondition);
  assertMatch(
    message,
    /"at" has numbers and times.*Convert its values in the query/,
  );
  await using converted = new Runs(placeOf(file), {
    ...options,
    query: "select id, datetime(at, 'auto') as at from t",
  });
  assertEquals(await converted.ids(), [1, 2, 3, 4, 5]);
});

Deno.test("an endless query of SQLite blocks no other work, and frees the file when its read ends", async () => {
  using file = new SqliteFile();
  file.exec("create table t (id); insert into t values (1)");
  const query =
    "with recursive s (id) as (select id from t union all select id + 1 from s) select * from s";
  await using reader = await openReader(
    driver,
    optionsOf(sqliteSource, { path: file.path, query }),
  );
  using writer = file.open();
  writer.exec("pragma busy_timeout = 0");
  const isFree = (): boolean => {
    try {
      writer.exec("begin exclusive; commit");
      return true;
    } catch {
      return false;
    }
  };
  const reading = new Reading(reader);
  const next = reading.next().catch(({ message }) => message);
  let locked = 0;
  // Other steps of the read lock the file for a moment too.
  await until(() => (locked = isFree() ? 0 : locked + 1) > 10);
  await reading[Symbol.asyncDispose]();
  assertEquals(await next, "the reader has ended");
  await until(isFree);
});

Deno.test("a router sends a whole result once, after each `every`, and after a reset, but not after a restart", async () => {
  using file = new SqliteFile();
  file.exec("create table t (id); insert into t values (1)");
  await using router = await HostedRouter.start();
  const sent = (id: string): number => {
    const path = `${router.folder}/${id}.jsonl`;
    return existsSync(path)
      ? Deno.readTextFileSync(path).split("\n").length - 1
      : 0;
  };
  const output = async (...words: string[]) =>
    (await router.ctl(...words)).stdout;
  const paces = { single: undefined, hourly: "1h", busy: "10ms" };
  await router.apply(
    Object.entries(paces).map(([id, every]) =>
      JSON.stringify({
        id,
        enabled: true,
        stages: [
          {
            id: "read",
            connector: {
              sqlite: { path: file.path, query: "select * from t", every },
            },
          },
          { id: "save", connector: { file: { path: `${id}.jsonl` } } },
        ],
        edges: ["read -> save"],
      })
    ).join("\n---\n"),
  );
  for (const id of ["single", "hourly"]) {
    await until(async () =>
      (await output("offsets", `${id}/read`)).includes(
        "at the end of a result of 1 row",
      )
    );
  }
  await router.restart();
  const before = sent("busy");
  await until(async () =>
    /has ended: it needs "every"/.test(await output("status", "single"))
  );
  await until(() => sent("busy") > before + 5);
  assertEquals([sent("single"), sent("hourly")], [1, 1]);
  await output("offsets", "reset", "single/read", "--to", "earliest", "--yes");
  await until(() => sent("single") === 2);
});

Deno.test("once reads and writes one SQLite file without WAL", async () => {
  using file = new SqliteFile(), folder = new OnceFolder();
  const { path } = file;
  file.exec(
    `create table t as select n as id, n / 2.0 as half, x'00ff' as bytes from ${
      numbers(1, 45_000)
    }`,
  );
  await folder.pipeline({
    read: { connector: { sqlite: { path, query: "select * from t" } } },
    copy: { connector: { sqlite: { path, table: "copy", create: true } } },
  }).once();
  assertEquals(
    file.values(
      "select count(*), (select count(*) from (select * from t except select * from copy)) from copy",
    ),
    [[45_000n, 0n]],
  );
});

Deno.test("a snapshot of SQLite keeps the borders of batches if a sink finds a type in the values", async () => {
  using file = new SqliteFile();
  file.exec(`create table a as select n from ${numbers(1, 2_500)};
    create table times (at datetime); insert into times select '2024-01-31 10:00' from a`);
  const hasBlocks = async (snapshot: readonly string[], isText: boolean) => {
    await using runs = new Runs(placeOf(file), { snapshot }).withBlocks(isText);
    await runs.run();
    return runs.lines !== "";
  };
  assertEquals(
    [
      await hasBlocks(["a"], false),
      await hasBlocks(["a", "times"], false),
      await hasBlocks(["times"], true),
    ],
    [true, false, true],
  );
});

Deno.test("the sample of a wide table of SQLite keeps the borders that stored cursors have", async () => {
  using file = new SqliteFile();
  const longs = range(1, 80).map((n) => `1 << 62 as c${n}`);
  file.exec(
    `create table t as select iif(n > 625, '01/31/2024', '31/01/2024') as day, ${longs} from ${
      numbers(1, 700)
    }`,
  );
  await using runs = new Runs(placeOf(file), {
    snapshot: ["t"],
    types: "auto",
  });
  assertEquals(JSON.parse((await runs.run(1))[0]!).day, "2024-01-31");
});
