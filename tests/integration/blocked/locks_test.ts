/** A stage that waits for a lock of the application holds up no other statement, and leaves no session behind. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { Connection } from "../../../lib/connectors/mysql/connection.ts";
import { mysqlSink } from "../../../lib/connectors/mysql/definition.ts";
import { driver as mysqlDriver } from "../../../lib/connectors/mysql/sink.ts";
import { withDatabase } from "../../../lib/connectors/postgres/database.ts";
import {
  postgresLookup,
  postgresSink,
} from "../../../lib/connectors/postgres/definition.ts";
import { driver as lookupDriver } from "../../../lib/connectors/postgres/lookup.ts";
import { readTarget } from "../../../lib/connectors/postgres/mirror/target_table.ts";
import { driver as postgresDriver } from "../../../lib/connectors/postgres/sink/writer.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  type DirectSink,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { testOnBoth } from "../mysql/change_source.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

const timeoutMs = 20_000;
const create = "create table t (id int primary key, n int)";
const fill = "insert into t values (1, 0), (2, 0)";
const updating = { table: "t", on_conflict: "update" };

/** While it waits for row 2, the sink has the lock of row 1. */
async function givesUpAndWrites(
  sink: DirectSink,
  run: (statement: string) => PromiseLike<unknown>,
): Promise<void> {
  const rows = ['{"id":1,"n":1}', '{"id":2,"n":1}'];
  await run("begin");
  await run("update t set n = 5 where id = 2");
  const outcome = await sink.write(rows, timeoutMs).catch((error) => {
    assertEquals(error.code, Code.Unavailable);
    return [error.message];
  });
  assertMatch(outcome[0]!, /lock (wait )?timeout/i);
  await run("commit");
  assertEquals(await sink.write(rows), ["ok", "ok"]);
}

testOrSkip(postgresMissing, "locks at PostgreSQL", async (t) => {
  await using server = await PostgresServer.start();
  const { url } = server;
  await server.sql.unsafe(`${create}; ${fill}`);
  using application = await server.sql.reserve();

  await t.step("a sink frees its rows", async () => {
    const options = optionsOf(postgresSink, { url, ...updating });
    await using sink = await openSink(postgresDriver, options);
    await givesUpAndWrites(sink, (text) => application.unsafe(text));
    assertEquals(
      await application`select from t where n = 1`.then((it) => it.length),
      2,
    );
  });

  await t.step("a lookup and a mirror leave no waiting session", async () => {
    const query = "select n from t where id = $1";
    const options = optionsOf(postgresLookup, { url, query });
    const lookup = await lookupDriver.open(options, stageOf());
    const { signal } = new AbortController();
    const find = () =>
      lookup.find([["1"]], { signal, timeoutMs, deadlineMs: Infinity });
    await application.unsafe("begin; lock t");
    await Promise.all([
      rejection(find(), Code.Unavailable),
      rejection(
        withDatabase(options, (sql) => readTarget(sql, "public.t")),
        Code.Unavailable,
      ),
    ]);
    assert(
      (await server.sql`select from pg_locks where not granted`).length === 0,
    );
    await application.unsafe("commit");
    assertEquals(await find(), [[["n", "1"]]]);
    await lookup.close?.();
  });
});

testOnBoth("a sink frees its rows", async (server) => {
  const { url } = server, application = new Connection({ url });
  using stack = new DisposableStack();
  stack.defer(() => application.close());
  await application.ready();
  await server.query(create, fill);
  const options = optionsOf(mysqlSink, { url, ...updating });
  await using sink = await openSink(mysqlDriver, options);
  await givesUpAndWrites(sink, (text) => application.query(text));
  assertEquals(await server.count("t where n = 1"), 2);
});
