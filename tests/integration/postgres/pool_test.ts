/** Many `postgres` stages with one login share their connections. */
import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { driver } from "../../../lib/connectors/postgres/sink/writer.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { openSink, optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { pgbouncerMissing } from "../../fixtures/servers/pgbouncer.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(postgresMissing ?? pgbouncerMissing, "postgres pool", async (t) => {
  await using server = await PostgresServer.start({
    pgbouncer: { poolSize: 1 },
  });
  const { sql } = server,
    url = server.unpooledUrl.replace("//postgres", "//writer");
  await sql.unsafe(`create user writer superuser password 'elephant';
    create user few password 'elephant' connection limit 2;
    create table free (n int); create table locked (n int default 0); grant all on free to few`);
  const open = (given: object) =>
    openSink(driver, optionsOf(postgresSink, { url, table: "free", ...given }));
  const openMany = (
    stack: AsyncDisposableStack,
    count: number,
    given: object,
  ) =>
    Promise.all(
      Array.from({ length: count }, async () => stack.use(await open(given))),
    );
  const sessions = async (condition = "true") =>
    (await sql.unsafe(
      `select from pg_stat_activity where usename = 'writer' and ${condition}`,
    )).length;
  const row = ['{"n":1}'];

  await t.step("bounds the connections, and closes idle ones", async () => {
    await using stack = new AsyncDisposableStack();
    await sql`create table pids (n int, pid int default pg_backend_pid())`;
    const sinks = await openMany(stack, 30, {
      url: `${url}?connection_limit=3&idle_timeout=2`,
      table: "pids",
    });
    await Promise.all(sinks.map((sink) => sink.write(row)));
    assertEquals(await server.count("pids"), 30);
    assert((await sql`select distinct pid from pids`).length <= 3);
    await until(async () => await sessions() === 0);
    assertEquals(await sinks[0]!.write(row), ["ok"]);
  });

  await t.step("keeps max_connections in a router with 8 cores", async () => {
    await sql`create table cores (n int, pid int default pg_backend_pid())`;
    const cores =
      "Object.defineProperty(navigator,'hardwareConcurrency',{value:8})";
    await using router = await HostedRouter.start({
      deno: [...onLoopback, `--preload=data:text/javascript,${cores}`],
    });
    const fileOf = (_: unknown, n: number) =>
      chainOf(`shop-${n}`, [
        on("generate", { rate: 20, template: row[0] }),
        on("postgres", { url, table: "cores", max_connections: 1 }),
      ]);
    await router.apply(Array.from({ length: 6 }, fileOf).join("\n---\n"));
    await until(async () => await server.count("cores") >= 120);
    assertEquals((await sql`select distinct pid from cores`).length, 1);
  });

  await t.step("gets by with what the server allows", async () => {
    await using stack = new AsyncDisposableStack();
    const sinks = await openMany(stack, 30, {
      url: url.replace("writer", "few"),
    });
    await Promise.all(sinks.map((sink) => sink.write(row)));
    assertEquals(await server.count("free"), 30);
  });

  await t.step("serves a stage while all others wait for a lock", async () => {
    await using stack = new AsyncDisposableStack();
    const size = { max_connections: 4 };
    const blocked = await openMany(stack, 5, { ...size, table: "locked" });
    const sink = stack.use(await open(size));
    const write = (each: typeof sink): Promise<unknown> =>
      each.write(row).catch(({ code }) => {
        assertEquals(code, Code.Unavailable);
        return write(each);
      });
    let writes: Promise<unknown>[] = [];
    await sql.begin(async (transaction) => {
      await transaction`lock locked`;
      writes = blocked.map(write);
      await until(async () => await sessions("wait_event_type = 'Lock'") >= 3);
      assertEquals(await sink.write(row), ["ok"]);
    });
    await Promise.all(writes);
    assertEquals(await server.count("locked"), 5);
  });

  await t.step("blames no record for a wait in the pool", async () => {
    await using holder = await open({ max_connections: 1, table: "locked" });
    await using sink = await open({ max_connections: 1 });
    await holder.write(row);
    let writing: Promise<unknown> | undefined;
    await sql.begin(async (transaction) => {
      await transaction`lock locked`;
      writing = holder.write(row);
      await rejection(sink.write(row, 100), Code.Unavailable);
    });
    await writing;
  });

  await t.step("keeps the state of a session from other stages", async () => {
    await sql.unsafe(`create table dirty (n int);
      create function soil() returns trigger language plpgsql as $$ begin
        create temp table seen (n int); perform pg_advisory_lock(7);
        set timezone = 'Asia/Tokyo'; set app.tenant = 'a'; set role few; return null; end $$;
      create trigger soil after insert on dirty execute function soil();
      create table seen (n int, state text default concat_ws(' ', current_user, current_setting('timezone'),
        nullif(current_setting('app.tenant', true), '')))`);
    for (const [base, user] of [[url, "writer"], [server.url, "postgres"]]) {
      const given = { url: `${base}?TimeZone=Europe/Oslo`, max_connections: 1 };
      await using dirty = await open({ ...given, table: "dirty" });
      await using clean = await open({ ...given, table: "seen" });
      await dirty.write(row);
      await clean.write(row);
      assertEquals(
        [...await sql`delete from seen returning state`],
        [{
          state: `${user} Europe/Oslo`,
        }],
      );
      assertEquals(
        (await sql`select from pg_locks where locktype = 'advisory'`).length,
        0,
      );
    }
  });
});
