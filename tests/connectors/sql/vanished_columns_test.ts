/** A sink notes the values that it leaves out after their column has vanished. */
import { assertEquals } from "@std/assert";
import { clickHouseSink } from "../../../lib/builtin/clickhouse/definition.ts";
import { driver as clickHouse } from "../../../lib/builtin/clickhouse/sink.ts";
import { mysqlSink } from "../../../lib/builtin/mysql/definition.ts";
import { driver as mysql } from "../../../lib/builtin/mysql/sink.ts";
import { postgresSink } from "../../../lib/builtin/postgres/definition.ts";
import { driver as postgres } from "../../../lib/builtin/postgres/sink.ts";
import type { SinkDriver } from "../../../lib/connector/contract.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { Memory } from "../mirror/memory.ts";
import { testOnBoth } from "../mysql/change_source.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { pythonMissing, PythonServer } from "../servers/python_server.ts";

const create = "create table t (id int, note text)";

class WatchedMemory extends Memory {
  loads = 0;
  isDown = false;

  override load(name: string): Promise<string | undefined> {
    if (name !== "former-columns") return super.load(name);
    this.loads++;
    return this.isDown
      ? Promise.reject(new Error("no leader"))
      : super.load(name);
  }
}

/** Each `write` gives a row the note "x", and returns the omissions so far. */
async function start<T>(driver: SinkDriver<T>, options: T, memory: Memory) {
  const stage = { ...stageOf(), memory };
  const sink = await openSink(driver, options, stage);
  const write = async (id: number): Promise<string[]> => {
    const row = JSON.stringify({ id, note: "x", never: 1 });
    assertEquals(await sink.write([row]), ["ok"]);
    return [...new Set(stage.omitted)];
  };
  return { ...sink, write };
}

async function dropAndAdd<T>(
  driver: SinkDriver<T>,
  options: T,
  sql: (text: string) => PromiseLike<{ readonly length: number }>,
): Promise<void> {
  const memory = new WatchedMemory();
  await sql(create);
  await using first = await start(driver, options, memory);
  for (const id of [1, 2, 3]) assertEquals(await first.write(id), []);
  assertEquals(memory.loads, 1);
  await sql("alter table t drop column note");
  assertEquals(await first.write(4), ["vanished_column"]);

  memory.isDown = true;
  await using next = await start(driver, options, memory);
  await next.write(5);
  await next.write(6);
  memory.isDown = false;
  await next.write(7);
  await next.write(8);
  assertEquals(await next.write(9), ["vanished_column"]);

  await sql("alter table t add column note text");
  assertEquals((await next.write(10)).at(-1), "end of vanished_column");
  assertEquals((await sql("select id from t where note = 'x'")).length, 1);
}

testOrSkip(postgresMissing, "postgres: a column vanishes", async () => {
  await using server = await PostgresServer.start();
  const options = optionsOf(postgresSink, { url: server.url, table: "t" });
  await dropAndAdd(postgres, options, (text) => server.sql.unsafe(text));

  // The column that `create` has made for this field has another name.
  const row = '{"id":1,"xmin":"x"}', stage = stageOf();
  const open = (more = {}) =>
    openSink(
      postgres,
      optionsOf(postgresSink, { url: server.url, table: "u", ...more }),
      stage,
    );
  await using creator = await open({ create: true, infer_types: true });
  await creator.write([row]);
  await using sink = await open();
  await sink.write([row]);
  const { columns } = await server.sql`select * from u`;
  await server.sql.unsafe(`alter table u drop "${columns.at(-1)!.name}"`);
  assertEquals([await sink.write([row]), stage.omitted], [["ok"], [
    "vanished_column",
  ]]);
});

testOnBoth("a column vanishes", async (server) => {
  const options = optionsOf(mysqlSink, { url: server.url, table: "t" });
  await dropAndAdd(mysql, options, (text) => server.query(text));
});

testOrSkip(pythonMissing, "clickhouse: a column vanishes", async () => {
  await using server = new PythonServer("clickhouse_server.py");
  await server.restart();
  const { url } = server, memory = new Memory();
  const sql = async (body: string): Promise<string> =>
    (await (await fetch(url, { method: "POST", body })).text()).trim();
  const options = optionsOf(clickHouseSink, {
    url,
    table: "t",
    unknown_fields: "warn",
  });
  await sql(`${create} engine MergeTree order by id`);
  await using first = await start(clickHouse, options, memory);
  assertEquals(await first.write(1), []);
  await sql("alter table t drop column note");
  await using next = await start(clickHouse, options, memory);
  await next.write(2);
  assertEquals(await next.write(3), ["vanished_column"]);
  assertEquals(await sql("select * from t order by id"), "1\n2\n3");
});
