/**
 * Goal: a database's refusal of one row makes one dead letter, and no other error makes any. Method: real servers
 * fail at row 3 of 5, in each way.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { runTidily } from "../../fixtures/routers/run_tidily.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { codeOfError } from "../../../lib/connectors/clickhouse/server.ts";
import { mysqlSink } from "../../../lib/connectors/mysql/definition.ts";
import { driver as mysqlDriver } from "../../../lib/connectors/mysql/sink.ts";
import {
  postgresLookup,
  postgresSink,
} from "../../../lib/connectors/postgres/definition.ts";
import { driver as lookupDriver } from "../../../lib/connectors/postgres/lookup.ts";
import { driver as postgresDriver } from "../../../lib/connectors/postgres/sink.ts";
import { sqliteSink } from "../../../lib/connectors/sqlite/definition.ts";
import { driver as sqliteDriver } from "../../../lib/connectors/sqlite/sink_driver.ts";
import {
  type DirectSink,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { openTotals } from "../aggregate/totals_sink.ts";
import { testOnBoth } from "../mysql/change_source.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import {
  pythonMissing,
  PythonServer,
} from "../../fixtures/servers/python_server.ts";
import { sqlAt } from "../../contract/mirrors/clickhouse.ts";
import { SqliteFile } from "../sqlite/file.ts";

const rows = [1, 2, 3, 4, 5].map((n) => ({ n }));
const texts = rows.map((row) => JSON.stringify(row));
const good = [1, 2, 4, 5];

async function passesPipeline(connector: object): Promise<void> {
  const { refused } = await runTidily({
    id: "p",
    stages: [
      { id: "in", source: rows },
      { id: "out", connector, on_error: "block" },
    ],
    edges: ["in -> out"],
  });
  assertEquals(refused, 1);
}

/** `take` returns the stored numbers in their order, and empties the table. */
function checksOf(sink: DirectSink, take: () => Promise<number[]> | number[]) {
  return {
    async refuses(way: string) {
      const results = await sink.write(texts);
      assert(results[2]!.includes("refused the row"), `${way}: ${results}`);
      assertEquals(await take(), good, way);
    },
    async waits(way: string) {
      const { code } = await assertRejects(
        () => sink.write(texts.slice(2)),
        ConveyorError,
        undefined,
        way,
      );
      assert(code !== Code.InvalidArgument, way);
      assertEquals(await take(), [], way);
    },
    async passesPipeline(connector: object) {
      await passesPipeline(connector);
      assertEquals(await take(), good);
    },
  };
}

testOrSkip(
  postgresMissing,
  "postgres blames a row by the SQLSTATE",
  async () => {
    await using server = await PostgresServer.start();
    const { sql, url } = server;
    const failBy = (statement: string) =>
      sql.unsafe(
        `create or replace function check_row(n int) returns int language plpgsql
      as $$ begin if n = 3 then ${statement}; end if; return n; end $$`,
      );
    await failBy("null");
    await sql.unsafe(`create table t (n int, at serial);
    create sequence used maxvalue 2 start 2; select nextval('used');
    create function guard() returns trigger language plpgsql
    as $$ begin perform check_row(new.n); return new; end $$;
    create trigger guard before insert on t for each row execute function guard()`);
    const options = { url, table: "t" };
    await using sink = await openSink(
      postgresDriver,
      optionsOf(postgresSink, options),
    );
    const checks = checksOf(
      sink,
      async () =>
        (await sql`with gone as (delete from t returning *) select n from gone order by at`)
          .map(({ n }) => n),
    );
    const query = "select check_row($1) as n";
    const lookup = await lookupDriver.open(
      optionsOf(postgresLookup, { url, query }),
      stageOf(),
    );
    await using _ = {
      [Symbol.asyncDispose]: async () => await lookup.close?.(),
    };
    const call = {
      signal: new AbortController().signal,
      timeoutMs: 60_000,
      deadlineMs: Infinity,
    };

    for (
      const way of [
        "raise sqlstate '55000'",
        "raise insufficient_privilege",
        "raise sqlstate '53400'",
        "raise sqlstate '40001'",
        "perform from no_table",
        "execute 'no sql'",
        "perform nextval('used')",
      ]
    ) {
      await failBy(way);
      await checks.waits(way);
      await assertRejects(() => lookup.find([["3"]], call), ConveyorError);
    }
    for (
      const way of [
        "raise 'closed'",
        "raise check_violation",
        "case n when 0 then null; end case",
        "perform to_tsquery('a b')",
        "raise sqlstate '45000'",
        "raise sqlstate 'U0001'",
      ]
    ) {
      await failBy(way);
      await checks.refuses(way);
      const found = await lookup.find([["2"], ["3"]], call);
      assertEquals(
        found.map((each) => each instanceof Error),
        [false, true],
        way,
      );
    }
    await checks.passesPipeline({ postgres: options });
  },
);

testOnBoth("a row is blamed by the number and the SQLSTATE", async (server) => {
  await server.query(
    "create table t (n int, at int auto_increment primary key)",
    "create table two (a int, b int)",
    "insert into two values (1, 1), (2, 2)",
    "create view small as select * from two where a < 3 with check option",
  );
  const failBy = (statement: string) =>
    server.query(
      "drop trigger if exists guard",
      `create trigger guard before insert on t for each row if new.n = 3 then ${statement}; end if`,
    );
  const options = { url: server.url, table: "t" };
  await using sink = await openSink(mysqlDriver, optionsOf(mysqlSink, options));
  const checks = checksOf(sink, async () => {
    const stored = await server.query("select n from t order by at");
    await server.query("delete from t");
    return stored.map(({ n }) => Number(n));
  });
  for (
    const way of [
      "signal sqlstate '42000'",
      "signal sqlstate '40001'",
      "signal sqlstate 'HY000' set mysql_errno = 1030",
      "insert into two values (1)",
      "set @a = (select a from two x, two y limit 1)",
      "set @a = (select a, b from two limit 1) + 1",
      "delete from no_table",
    ]
  ) {
    await failBy(way);
    await checks.waits(way);
  }
  for (
    const way of [
      "signal sqlstate '45000' set mysql_errno = 30001",
      "signal sqlstate 'HY000'",
      "signal sqlstate '02000'",
      "case new.n when 0 then set @a = 1; end case",
      "select a into @a from two",
      "set @a = (select a from two)",
      "insert into small values (new.n, 0)",
      "insert into two values (json_extract(concat('{', new.n), '$.a'), 0)",
      "insert into two values (year(str_to_date(concat('x', new.n), '%Y')), 0)",
      "signal sqlstate '99001' set mysql_errno = 30001",
      "signal sqlstate 'U0001'",
    ]
  ) {
    await failBy(way);
    await checks.refuses(way);
  }
  await checks.passesPipeline({ mysql: options });
  if ((await server.value("select version()")).includes("MariaDB")) {
    await server.query(
      "drop trigger guard",
      "alter table t auto_increment = 2147483648",
    );
    await checks.waits("no numbers left");
  }
});

Deno.test("sqlite blames a row for a RAISE and for its values, but not for a broken trigger", async () => {
  using file = new SqliteFile();
  file.exec("create table t (n integer)");
  const failBy = (statement: string) =>
    file.exec(`drop trigger if exists guard;
      create trigger guard before insert on t when new.n = 3 begin ${statement}; end`);
  const options = { path: file.path, table: "t" };
  await using sink = await openSink(
    sqliteDriver,
    optionsOf(sqliteSink, options),
  );
  const checks = checksOf(sink, () => {
    const stored = file.values("select n from t order by rowid");
    file.exec("delete from t");
    return stored.map(([n]) => Number(n));
  });
  for (
    const way of [
      "select raise(abort, 'closed')",
      "select raise(fail, 'closed')",
      "select raise(rollback, 'closed')",
      "select json('{' || new.n)",
    ]
  ) {
    failBy(way);
    await checks.refuses(way);
  }
  await checks.passesPipeline({ sqlite: options });
  for (const way of ["delete from no_table", "select no_function(new.n)"]) {
    failBy(way);
    await checks.waits(way);
  }
});

testOrSkip(
  pythonMissing,
  "clickhouse blames a row for an empty text that is no number",
  async () => {
    await using server = new PythonServer("clickhouse_server.py");
    await server.restart();
    const sql = sqlAt(server.url);
    await sql(
      "CREATE TABLE t (n Int32, m Int32 MATERIALIZED toInt32(if(n = 3, '', '1'))) ENGINE Memory",
    );
    const insert = "INSERT INTO t VALUES (3)";
    const { message } = await assertRejects(() => sql(insert), Error);
    assertEquals(codeOfError(message), Code.InvalidArgument);
    await passesPipeline({ clickhouse: { url: server.url, table: "t" } });
    assertEquals(await sql("SELECT n FROM t ORDER BY n"), "1\n2\n4\n5\n");
  },
);

Deno.test("sqlite blames no event for a trigger that breaks while totals are kept", async () => {
  using file = new SqliteFile();
  const options = { path: file.path };
  await using sink = await openTotals({ connector: "sqlite", options }, "t");
  await sink.add({ id: 1 });
  file.exec(
    "create trigger guard before update on t begin delete from no_table; end",
  );
  await assertRejects(() => sink.add({ id: 2 }), ConveyorError, "no_table");
  file.exec("drop trigger guard");
  await sink.add({ id: 2 });
  assertEquals(file.values("select orders from t"), [[2n]]);
});
