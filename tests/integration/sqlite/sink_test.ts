/** The driver of the `sqlite` sink, on real files. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { sqliteSink } from "../../../lib/connectors/sqlite/definition.ts";
import { driver } from "../../../lib/connectors/sqlite/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { pageExample } from "../recipes/page_example.ts";
import { assertBothWaysAlike } from "../sql/block_rows.ts";
import { trialOf } from "../sql/created_tables.ts";
import { assertTombstonesDelete } from "../sql/table_tombstones.ts";
import { SqliteFile } from "./file.ts";

function optionsFor({ path }: SqliteFile, given: object = {}) {
  return optionsOf(sqliteSink, { path, table: "t", ...given });
}

function open(file: SqliteFile, given?: object, stage = stageOf()) {
  return openSink(driver, optionsFor(file, given), stage);
}

Deno.test("sqlite sink fills in defaults, and warns of a rounded number", async () => {
  using file = new SqliteFile();
  file.exec(
    `create table t (id integer primary key, total numeric, doc text, paid boolean,
    state text not null default 'new', twice as (id * 2))`,
  );
  const stage = stageOf();
  await using sink = await open(file, {}, stage);
  await sink.write([
    '{"id":"7","total":"","doc":{"a":[1.10]},"paid":true}',
    '{"id":null,"state":"é","doc":1.10,"total":2.5}',
    '{"id":9007199254740993,"total":0.100000000000000001,"doc":false}',
  ]);
  assertEquals(file.values("select id, total, doc, paid, state from t"), [
    [7n, null, '{"a":[1.10]}', 1n, "new"],
    [8n, 2.5, "1.10", null, "é"],
    [9007199254740993n, 0.1, "false", null, "new"],
  ]);
  assertEquals(stage.logged.length, 1);
  assertMatch(stage.logged[0]!, /less precision.*total/s);
});

Deno.test("sqlite sink updates in order, by version, and follows a changed table", async () => {
  using file = new SqliteFile();
  file.exec(
    "create table t (a text, b int, v int, note text not null, unique (a, b))",
  );
  await using sink = await open(file, { on_conflict: "update", version: "v" });
  const results = await sink.write([
    ...Array.from(
      { length: 1_000 },
      (_, v) => `{"a":"x","b":1,"v":${v},"note":"n${v}"}`,
    ),
    '{"a":"x","b":1,"v":"1000"}',
    '{"a":"x","b":1,"v":5,"note":"old"}',
    '{"a":"x","b":2,"v":1}',
    '{"a":"x","v":1,"note":""}',
  ]);
  assertMatch(results.pop()!, /value for the key column "b"/);
  assertMatch(results.pop()!, /NOT NULL constraint failed: t.note/);
  assertEquals(new Set(results), new Set(["ok"]));
  file.exec("alter table t add place text");
  await sink.write(['{"a":"x","b":1,"v":1000,"place":"A"}']);
  assertEquals(file.values("select * from t"), [["x", 1n, 1000n, "n999", "A"]]);
});

Deno.test("sqlite sink stores each good row once, however a bad row fails", async () => {
  using file = new SqliteFile();
  file.exec(`
    create table parents (id integer primary key); insert into parents values (1);
    create table t (n integer, parent integer references parents deferrable initially deferred) strict;
    create trigger bad after insert on t begin
      select case new.n when 3 then raise(fail, 'three') when 500 then raise(rollback, 'many') end;
    end`);
  await using sink = await open(file);
  const records = Array.from({ length: 600 }, (_, n) => `{"n":${n},"parent":1}`)
    .with(5, '{"n":"five"}').with(7, '{"n":7,"parent":2}').with(9, "{");
  const refused = (await sink.write(records)).flatMap((result, n) =>
    result === "ok" ? [] : `${n} ${result}`
  );
  assertMatch(
    refused.join("\n"),
    /^3 .*three\n5 .*TEXT value.*\n7 .*FOREIGN KEY.*\n9 .*JSON.*\n500 .*many$/,
  );
  assertEquals(file.values("select count(*), count(distinct n) from t"), [[
    595n,
    595n,
  ]]);
});

Deno.test("sqlite sink waits for a reader of a file without WAL, and leaves the thread free", async () => {
  using file = new SqliteFile();
  file.exec("create table t (n); insert into t values (1)");
  await using sink = await open(file);
  using reader = file.open();
  reader.exec("begin; select * from t");
  const writing = sink.write(['{"n":2}']);
  await until(() => [...Deno.readDirSync(file.folder)].length > 1);
  reader.exec("commit");
  assertEquals(await writing, ["ok"]);
  assertEquals(file.values("select * from t"), [[1n], [2n]]);
  assertEquals(file.values("pragma journal_mode"), [["delete"]]);
});

Deno.test("sqlite sink does not write to a file that was deleted", async () => {
  using file = new SqliteFile();
  await using sink = await open(file, { create: true });
  await sink.write(['{"n":1}']);
  Deno.removeSync(file.path);
  await sink.write(['{"n":2}']);
  assertEquals(file.values("select * from t"), [[2n]]);
  assertEquals(file.values("pragma journal_mode"), [["wal"]]);
});

Deno.test("sqlite sink refuses what cannot work, and its check makes no file", async () => {
  using file = new SqliteFile();
  const check = (given?: object) =>
    driver.check!(optionsFor(file, given), stageOf());
  const refusal = async (given?: object) =>
    (await rejection(check(given), Code.FailedPrecondition)).message;
  assertEquals(await check({ create: true }), []);
  assertMatch(await refusal(), /test.db": it does not exist/);
  assertEquals([...Deno.readDirSync(file.folder)], []);
  file.exec("create table t (n)");
  assertMatch(await refusal({ table: "u" }), /set create: true/);
  assertMatch(await refusal({ on_conflict: "update" }), /needs a unique key/);
  assertMatch((await check({ on_conflict: "nothing" }))[0]!, /no unique key/);
  file.exec(
    `create view v as select n from t; create table must (n, m not null);
    create table child (n references gone (id)); create table logged (n);
    create trigger log after insert on logged begin insert into gone values (1); end`,
  );
  const bytes = Deno.readFileSync(file.path), columns = { n: "json.n" };
  assertMatch(await refusal({ table: "v" }), /it is a view/);
  assertMatch(await refusal({ table: "child" }), /no such table: main.gone/);
  assertMatch(await refusal({ table: "logged" }), /no such table: main.gone/);
  assertMatch(await refusal({ table: "must", columns }), /no value: m\./);
  assertEquals(await check({ table: "must" }), []);
  assertEquals(Deno.readFileSync(file.path), bytes);
  // SQLite only reads a file with a later write version. File modes would not hold for root.
  Deno.writeFileSync(file.path, bytes.with(18, 3));
  assertMatch(await refusal(), /readonly/);
  Deno.writeTextFileSync(file.path, "id,name\n".repeat(100));
  assertMatch(await refusal({ create: true }), /not a database/);
});

Deno.test("sqlite sink runs the file of its page, and stays in the granted folders", async () => {
  using file = new SqliteFile();
  await using router = await HostedRouter.start({
    args: ["--connector-dirs", file.folder],
  });
  const example = pageExample("sqlite");
  assertMatch((await router.tryApply(example)).stderr, /--connector-dirs/);
  await router.apply(example.replace("ticks.db", file.path));
  await until(async () =>
    (await router.stage("ticks", "store"))?.recordsProcessed === 10n
  );
  await router.restart();
  assert(file.values("select * from ticks").length === 10);
});

Deno.test("sqlite sink finds the columns of long runs of records with other names", async () => {
  using file = new SqliteFile();
  file.exec("create table t (a text, b text)");
  await using sink = await open(file, { unknown_fields: "ignore" });
  const shapes = [
    (n: number) => `{"a":"a${n}","b":"b${n}"}`,
    (n: number) => `{"b":"b${n}","a":"a${n}"}`,
    (n: number) => `{"c":[${n}],"B":"b${n}","a":0,"a":"a${n}"}`,
  ];
  const numbers = Array.from({ length: 900 }, (_, n) => n);
  // Every 97th record has the names of the next run.
  const shapeOf = (n: number) => (n / 150 | 0) + (n % 97 === 0 ? 1 : 0);
  await sink.write(numbers.map((n) => shapes[shapeOf(n) % 3]!(n)));
  assertEquals(
    file.values("select a, b from t"),
    numbers.map((n) => [`a${n}`, `b${n}`]),
  );
});

Deno.test("sqlite sink deletes the row of a tombstone, if it is asked to", async () => {
  using file = new SqliteFile();
  await assertTombstonesDelete({
    open: (given) => open(file, given),
    execute: (sql) => file.exec(sql),
    texts: (sql) => file.values(sql).map(String),
  });
});

Deno.test("sqlite sink does with blocks what it does with their records", async () => {
  using file = new SqliteFile();
  await assertBothWaysAlike(
    await trialOf(sqliteSink, { path: file.path }, (sql) => file.values(sql)),
    (sql) => file.exec(sql),
    (column) => `quote(${column})`,
    ["", "blob"],
  );
});
