/**
 * Goal: a mirror stays exact when a router dies during the copy, and when its source fails over.
 * Method: three routers, and PostgreSQL 18 with a standby. A lock at the target holds the copy half way.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";
import { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { postgres18Missing } from "../../fixtures/servers/postgres18.ts";

function pipelineOf(
  { url }: PostgresServer,
  ...targets: PostgresServer[]
): string {
  const postgres = { url, tables: ["items"], existing_rows: true };
  const copies = targets.map(({ url }, n) => ({
    id: `copy${n}`,
    connector: { postgres: { url, mirror: true } },
  }));
  return JSON.stringify({
    id: "shop",
    enabled: true,
    stages: [{ id: "read", connector: { postgres } }, ...copies],
    edges: copies.map(({ id }) => `read -> ${id}`),
  });
}

const sumOf = async ({ sql }: PostgresServer) =>
  (await sql`select sum(hashtext(items::text))::text from items`)[0]!.sum;

const ids = async ({ sql }: PostgresServer) =>
  (await sql`select id from items order by id`).map(({ id }) => id).join();

async function createItems(
  source: PostgresServer,
  ...targets: PostgresServer[]
): Promise<void> {
  for (const { sql } of [source, ...targets]) {
    await sql`create table items (id int primary key)`;
  }
  await source.sql`insert into items values (1)`;
}

/** Returns a standby whose copy of the slot is ready for a failover. */
async function standbyOf(primary: PostgresServer): Promise<PostgresServer> {
  const standby = await primary.startStandby();
  await until(async () => {
    await primary.sql`select pg_log_standby_snapshot()`;
    // With sync_replication_slots, the standby would do this after pauses of up to 30 s.
    await standby.sql`select pg_sync_replication_slots()`.catch((error) => {
      // The mirror moves the slot on, so the standby can lack its WAL at any look.
      if (!/ahead of the standby position/.test(error.message)) throw error;
    });
    return (await standby
      .sql`select from pg_replication_slots where synced and not temporary`)
      .length > 0;
  });
  return standby;
}

testOrSkip(postgres18Missing, "a mirror survives", async (t) => {
  await using first = await PostgresServer.start(18);
  await using target = await PostgresServer.start(18);
  await using routers = await RouterCluster.start(3, { deno: onLoopback });
  await first.sql.unsafe(`create table items (id int primary key, n int);
    insert into items select generate_series(1, 300000), 0`);
  await target.sql`create table items (id int primary key, n int)`;

  const mirror = (source: PostgresServer) =>
    routers.apply(pipelineOf(source, target));
  const write = ({ sql }: PostgresServer, n: number) =>
    sql.unsafe(`update items set n = ${n} where id % 5000 = ${n};
      delete from items where id % 50000 = ${n + 10}`);
  const equals = (source: PostgresServer) =>
    until(async () => await sumOf(source) === await sumOf(target), {
      progress: () => sumOf(target),
    });
  const status = async () => (await routers.ctl("status", "shop")).stdout;
  const copies = () =>
    routers.nodes.filter(({ runs }) => runs).flatMap(({ process }) =>
      process.lines
    )
      .filter((line) => line.includes("Table copied")).length;

  await t.step("the loss of the router that copies", async () => {
    await target.sql.unsafe(
      `create function hold() returns trigger language plpgsql
        as 'begin perform pg_advisory_xact_lock_shared(1); return new; end';
      create trigger hold before insert on items for each row when (new.id = 120000) execute function hold();
      alter table items enable always trigger hold`,
    );
    await target.sql.begin(async (open) => {
      await open`select pg_advisory_xact_lock(1)`;
      await mirror(first);
      await until(async () =>
        /copying +[1-9]\d{4}.* the pipeline/.test(await status())
      );
      await write(first, 1);
      await routers.nodes.find(({ process }) =>
        process.lines.some((line) => line.includes("Replication slot created"))
      )!.kill();
    });
    await write(first, 2);
    await equals(first);
    await until(() => copies() === 1);
  });

  await using second = await standbyOf(first);
  await t.step("a failover, without a new copy", async () => {
    await write(first, 3);
    await until(async () => await sumOf(first) === await sumOf(second));
    await first.sql`alter system set synchronized_standby_slots = standby`;
    await first.sql`select pg_reload_conf()`;
    await write(first, 4);
    await equals(first);
    await first.kill();
    await second.sql`select pg_promote()`;
    await write(second, 5);
    await mirror(second);
    await equals(second);
    assertEquals([copies(), (await status()).includes("Gap")], [1, false]);
  });

  await using third = await (async () => {
    await second
      .sql`select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_type = 'physical'`;
    return await standbyOf(second);
  })();
  await t.step("a failover that loses changes, after recopy", async () => {
    await third.sql`select pg_promote()`;
    await write(second, 6);
    await equals(second);
    await until(async () =>
      (await second
        .sql`select from pg_replication_slots where confirmed_flush_lsn >= pg_current_wal_flush_lsn()`)
        .length > 0
    );
    await second.kill();
    // The new primary's WAL grows beyond the cursor, so only the timeline shows the loss.
    await third.sql`create table filler as select generate_series(1, 100000)`;
    await write(third, 7);
    await mirror(third);
    await until(async () => (await status()).includes("Gap"));
    assertStringIncludes(await status(), "lost changes in a failover");
    await routers.ctl("recopy", "shop");
    await equals(third);
  });
});

testOrSkip(
  postgres18Missing,
  "a mirror drops lost changes that are beyond its cursor",
  async () => {
    await using source = await PostgresServer.start(18);
    await using target = await PostgresServer.start(18);
    await using behind = await PostgresServer.start(18);
    await using routers = await RouterCluster.start(1, { deno: onLoopback });
    await createItems(source, target, behind);
    await routers.apply(pipelineOf(source, target, behind));
    await until(async () => await ids(behind) === "1");
    await using standby = await standbyOf(source);

    // The second target keeps the cursor before the next change.
    await behind.kill();
    await source.sql`insert into items values (2)`;
    await until(async () => await ids(standby) === "1,2");
    await standby.sql`select pg_promote()`;
    await source.sql`insert into items values (3)`;
    await until(async () => await ids(target) === "1,2,3");
    const router = routers.nodes[0]!;
    await router.kill();
    await source.kill();

    router.start({ deno: onLoopback });
    await router.ready();
    await behind.restart();
    await standby.sql`insert into items values (4)`;
    await routers.apply(pipelineOf(standby, target, behind));
    await until(async () => await ids(target) === "1,2,4");
    await until(async () => await ids(behind) === "1,2,4");
    assertStringIncludes(
      router.process.lines.join(),
      "All tables are copied again",
    );
  },
);

for (const how of ["disable", "SIGTERM", "apply"]) {
  testOrSkip(
    postgres18Missing,
    `a planned switch after ${how} costs no copy`,
    async () => {
      await using source = await PostgresServer.start(18);
      await using target = await PostgresServer.start(18);
      await using routers = await RouterCluster.start(1, { deno: onLoopback });
      const router = routers.nodes[0]!;
      await createItems(source, target);
      await routers.apply(pipelineOf(source, target));
      await until(async () => await ids(target) === "1");
      await using standby = await standbyOf(source);
      await source.sql`alter system set synchronized_standby_slots = standby`;
      await source.sql`select pg_reload_conf()`;

      if (how === "disable") await routers.ctl("disable", "shop");
      if (how === "SIGTERM") await router.stop();
      await standby.sql`select pg_promote()`;
      if (how === "SIGTERM") {
        await source.kill();
        router.start({ deno: onLoopback });
        await router.ready();
      }
      await standby.sql`insert into items values (2)`;
      await routers.apply(pipelineOf(standby, target));
      await until(async () => await ids(target) === "1,2");
      assertEquals(
        router.process.lines.filter((it) => /copied again/.test(it)),
        [],
      );
    },
  );
}
