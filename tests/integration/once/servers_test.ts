/** `conveyor once` leaves its servers as the manual says. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertObjectMatch,
} from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";

const out = { connector: { file: { path: "out.jsonl" } } };

testOrSkip(postgresMissing, "once brings a mirror up to date", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;
  await sql`create database copy`;
  await sql`create table t (n int primary key, text text)`;
  await sql`insert into t select n, 'a' from generate_series(1, 3000) n`;
  await sql`create table u as select 1 as n`;
  await sql`alter table u add primary key (n)`;
  const copy = server.clientOf("copy");
  await using _ = { [Symbol.asyncDispose]: () => copy.end() };
  const assertEqual = async (): Promise<void> =>
    assertEquals(
      [...await copy`select * from t order by n`],
      [...await sql`select * from t order by n`],
    );
  const created = async (): Promise<number> =>
    (await sql`select from pg_replication_slots union all select from pg_publication`)
      .length;
  using folder = new OnceFolder();
  const source = { url, tables: ["public.*"], existing_rows: true };
  const target = { url: url.replace(/\w+$/, "copy"), mirror: true };
  folder.pipeline({
    read: { connector: { postgres: source } },
    out: { connector: { postgres: target } },
  });

  await t.step("without a data directory it leaves no slot", async () => {
    await folder.once();
    await assertEqual();
    assertEquals(await created(), 0);
  });

  await t.step("with one it follows, and moves the slot", async () => {
    await sql`delete from t where n = 1`;
    await folder.once("--data-dir d");
    await sql`update t set text = 'b' where n = 2`;
    const [before] = await sql`select pg_current_wal_lsn()::text as lsn`;
    assert((await folder.once("--data-dir d")).read as number < 10);
    await assertEqual();
    const moved = await sql`
      select from pg_replication_slots where confirmed_flush_lsn >= ${
        before!.lsn
      }::text::pg_lsn`;
    assertEquals(moved.length, 1);
  });

  await t.step("it fails until a table that waits is filled", async () => {
    await copy`alter table t add constraint c check (text <> 'c')`;
    await sql`update t set text = 'c' where n = 3`;
    for (const _ of ["begins to wait", "still waits"]) {
      const { finished, error } = await folder.once("--data-dir d", 78);
      assertEquals(finished, false);
      assertMatch(`${error}`, /"public.t" waits for a fix: .*constraint "c"/);
    }
    await copy`alter table t drop constraint c`;
    await folder.once("--data-dir d");
    await assertEqual();
  });

  await t.step("it forgets the wait of a dropped table", async () => {
    await copy`alter table u add check (n < 2)`;
    await sql`insert into u values (2)`;
    await folder.once("--data-dir d", 78);
    await sql`drop table u`;
    await folder.once("--data-dir d");
  });

  await t.step("it fails while the source leaves a table out", async () => {
    await sql`create table v as select 1 as n`;
    await sql`update t set text = 'd' where n = 4`;
    const { error } = await folder.once("--data-dir d", 78);
    assertMatch(`${error}`, /"v" waits for a fix: it has no key/);
    await assertEqual();
    await sql`alter table v add primary key (n)`;
    await folder.once("--data-dir d");
    assertEquals([...await copy`select n from v`], [{ n: 1 }]);
  });

  await t.step("only `delete` removes the slot of a directory", async () => {
    const { code, stderr } = await folder.run("once p.yaml");
    assertEquals([code, await created()], [78, 2]);
    assertMatch(
      stderr,
      /replication slot "conveyor_p_read_\w+" exists already/,
    );
    await folder.run("delete p --force --data-dir d");
    assertEquals(await created(), 0);
  });
});

testOrSkip(
  redisMissing ?? natsMissing,
  "once empties its buffer, and leaves no group and no stream",
  async () => {
    await using redis = await RedisServer.start();
    await using nats = await NatsServer.start();
    await redis.use((client) => client.xadd("s", "*", "payload", "{}"));
    const jetstream = {
      servers: [nats.address],
      stream: "b",
      max_bytes: 64 * 1024 * 1024,
    };
    using folder = new OnceFolder();
    const read = { connector: { redis: { url: redis.url, stream: "s" } } };
    folder.pipeline({ read, out }, { buffer: { jetstream } });
    assertObjectMatch(await folder.once(), { read: 1, written: 1 });
    assertEquals(await redis.use((client) => client.xinfo("GROUPS", "s")), []);
    assertEquals(
      await nats.use(({ manager }) => manager.streams.names().next()),
      [],
    );
    await folder.once("--data-dir d");
    assertEquals((await nats.state("b")).messages, 0);
    assertEquals(folder.lines("out.jsonl"), ["{}", "{}"]);
  },
);
