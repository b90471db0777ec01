/** The `postgres` source reads a change or says that it does not, and never stops the application. */
import {
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { Buffer } from "node:buffer";
import postgres from "postgres";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { Code } from "../../../lib/base/errors.ts";
import { withRelated } from "../../../lib/base/related.ts";
import { postgresSource } from "../../../lib/connectors/postgres/definition.ts";
import { driver } from "../../../lib/connectors/postgres/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import type { CursorRecord } from "../../../lib/sdk/cursors/cursor_record.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { postgres18Missing } from "../../fixtures/servers/postgres18.ts";
import { openSource } from "./slot.ts";

shortenPolls();

const aftersOf = (records: CursorRecord[]) =>
  records.map(({ payload }) => JSON.parse(textOf(payload)).after);

/** A stage with a log of its own. */
function trialOn(server: PostgresServer, pipelineId?: string) {
  const stage = stageOf(pipelineId);
  const options = (given: object) =>
    optionsOf(postgresSource, { url: server.url, ...given });
  const check = async (given: object) =>
    (await driver.check!(options(given), stage)).join("\n");
  return {
    stage,
    options,
    check,
    open: (given: object) => openSource(server, stage, given),
    refusal: async (given: object) =>
      (await rejection(check(given), Code.FailedPrecondition)).message,
    logs: (text: RegExp) =>
      until(() => stage.logged.some((line) => text.test(line))),
  };
}

/** A physical replication connection, as a standby has. */
async function standbyOf({ url }: PostgresServer): Promise<AsyncDisposable> {
  const sql = postgres(url, {
    fetch_types: false,
    connection: { replication: "true" },
  });
  await sql.unsafe("IDENTIFY_SYSTEM");
  return { [Symbol.asyncDispose]: () => sql.end() };
}

testOrSkip(postgresMissing, "postgres source and its gaps", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;
  await sql`create table plain (id int primary key)`;

  await t.step("changes after apply arrive, or apply says so", async () => {
    await using router = await HostedRouter.start({ env: { PG_URL: url } });
    await using admin = await AdminClient.connect(router.url);
    const apply = (tables: string, enabled = true) =>
      router.apply(`id: kept
enabled: ${enabled}
stages:
  - { id: in, connector: { postgres: { url: "\${env:PG_URL}", tables: [${tables}] } } }
  - { id: out, connector: log }
edges: [in -> out]`);
    const arrives = async (table: string, id: number) => {
      await sql.unsafe(`insert into ${table} values (${id})`);
      await until(() => router.logged.join().includes(`${id}`));
    };
    await sql`create table second (id int primary key)`;
    assertMatch(await apply("plain", false), /not kept yet/);
    await sql.begin(async (open) => {
      await open`insert into plain values (0)`;
      const [session] = await open`select pg_backend_pid() as pid`;
      assertMatch(
        (await router.ctl("enable", "kept")).stderr,
        new RegExp(`not kept yet.*open transactions.*${session!.pid}`),
      );
    });
    await admin.deletePipeline("kept", true);
    assertEquals(await apply("plain"), "");
    await arrives("plain", 7001);
    await admin.acceptGaps("kept");
    assertEquals(await apply("plain, second"), "");
    await arrives("second", 7002);
    assertEquals((await admin.getPipeline("kept"))!.status.gaps, {});
    await admin.deletePipeline("kept", true);
  });

  await t.step("edits of a publication while stopped are gaps", async () => {
    await using router = await HostedRouter.start();
    await using admin = await AdminClient.connect(router.url);
    await sql.unsafe(`create table gone (id int primary key);
      create table back (id int primary key);
      create publication edited for table plain, gone, back`);
    await router.apply(`id: own
enabled: true
stages:
  - { id: in, connector: { postgres: { url: "${url}", publication: edited } } }
  - { id: out, connector: log }
edges: [in -> out]`);
    const gapsAfter = async (edit: string, id: number) => {
      await admin.disablePipeline("own");
      await until(async () =>
        (await sql`select from pg_replication_slots where active`).length === 0
      );
      await sql.unsafe(`${edit}; insert into plain values (${id})`);
      await admin.enablePipeline("own");
      await until(() => router.logged.join().includes(`${id}`));
      const accepted = await admin.acceptGaps("own");
      return accepted.in?.latest.map(({ what }) => what).join() ?? "";
    };
    assertMatch(
      await gapsAfter(
        "alter publication edited drop table gone, back; alter publication edited add table back",
        7003,
      ),
      /left the publication: changes of \S*gone .*came back: changes of back /,
    );
    assertEquals(await gapsAfter("select", 7004), "");
    await admin.deletePipeline("own", true);
  });

  await t.step("reads child tables, and follows migrations", async () => {
    const { check, open } = trialOn(server);
    await sql.unsafe(`create table orders (id int primary key);
      create table parent (id int primary key);
      create table keyless () inherits (parent);
      create table grandchild (primary key (id)) inherits (keyless)`);
    const given = { tables: ["orders", "parent"] };
    await assertRejects(
      () => check(given),
      Error,
      "keyless: it needs a primary",
    );
    await using source = await open(given);
    await using reading = await source.read();
    await sql.unsafe(`insert into keyless values (0);
      insert into grandchild values (1); update parent set id = id + 1`);
    assertEquals(aftersOf(await reading.take(2)), [{ id: 1 }, { id: 2 }]);

    await sql.unsafe(`alter table orders rename to retired;
      create table orders (id int primary key, n int); alter table orders replica identity full;
      create table late (primary key (id)) inherits (parent)`);
    await reading.until(/missing from the publication.*orders, late/);
    await until(async () =>
      (await sql`select from pg_publication_tables where tablename = 'late'`)
        .length > 0
    );
    await sql.unsafe(`insert into retired values (3);
      insert into orders values (4); insert into late values (5)`);
    assertEquals(
      (await reading.take(2)).map((
        each,
      ) => [each.recordType, textOf(each.key)]),
      [
        ["public.orders.insert", '{"id":4}'],
        ["public.late.insert", '{"id":5}'],
      ],
    );
  });

  await t.step("starts although it cannot add a child table", async () => {
    const { open, logs } = trialOn(server);
    await sql`create table base (id int primary key)`;
    await using source = await open({ tables: ["base"] });
    await sql.unsafe(`create table busy (primary key (id)) inherits (base);
      insert into base values (1)`);
    await sql.begin(async (maintenance) => {
      await maintenance`lock table busy in share update exclusive mode`;
      assertEquals(aftersOf(await source.take(1)), [{ id: 1 }]);
      await logs(/Cannot add busy to publication.*lock timeout/);
    });
  });

  await t.step("reads on if a published table loses its key", async () => {
    const { open, refusal, logs } = trialOn(server);
    await sql`create table loose (id int primary key)`;
    await using source = await open({ tables: ["loose"] });
    await sql`alter table loose drop constraint loose_pkey`;
    await sql`insert into loose values (1)`;
    assertEquals(aftersOf(await source.take(1)), [{ id: 1 }]);
    await logs(/loose is published, but it needs a primary key/);
    assertMatch(await refusal({ tables: ["loose"] }), /needs a primary key/);
  });

  await t.step("apply warns that a failover loses the slot", async () => {
    await using _standby = await standbyOf(server);
    assertMatch(await trialOn(server).check({ tables: ["plain"] }), /failover/);
  });

  await t.step("names what a publication of the user lacks", async () => {
    const { check, open } = trialOn(server);
    await sql`create publication mine for table only parent, orders`;
    assertMatch(await check({ publication: "mine" }), /grandchild, a child/);
    await using source = await open({ publication: "mine" });
    await using reading = await source.read();
    await reading.next();
    await sql.unsafe("drop table orders; create table orders (id int)");
    await reading.until(/left the publication.*orders/);
  });

  await t.step("a slot has one owner, also while it is not read", async () => {
    const given = { tables: ["plain"], slot: "shared" };
    const copied = { tables: ["second"], slot: "shared" };
    const copy = trialOn(server, "copy");
    {
      await using source = await trialOn(server, "first").open(given);
      const options = copy.options(copied);
      const { message, related } = await rejection(
        driver.check!(options, copy.stage),
        Code.FailedPrecondition,
      );
      assertStringIncludes(withRelated(message, related), 'pipeline "first"');
      const reader = await driver.open(options, copy.stage) as Reader;
      await using reading = new Reading(reader);
      await rejection(reading.next(), Code.FailedPrecondition);
      assertMatch(`${await driver.remove!(options, copy.stage)}`, /stays/);
      await sql.unsafe(
        "insert into second values (1); insert into plain values (2)",
      );
      assertEquals(aftersOf(await source.take(1)), [{ id: 2 }]);
    }
    assertEquals(await server.count("pg_replication_slots"), 0);
    await using _source = await copy.open(copied);
  });

  await t.step("says so if the slot is ahead of the cursor", async () => {
    const { open } = trialOn(server);
    await using source = await open({ tables: ["plain"], slot: "anew" });
    const progress = async (cursor?: string) => {
      await using reading = await source.read(cursor);
      return { cursor: (await reading.next()).cursor, gaps: reading.gaps };
    };
    const { cursor: first } = await progress();
    await sql`insert into plain values (3)`;
    const [{ cursor }] = await source.take(1, first) as [CursorRecord];
    await until(async () =>
      (await sql`select pg_drop_replication_slot('anew') from pg_replication_slots where not active`)
        .length > 0
    );
    await sql`insert into plain values (4)`;
    await sql`select pg_create_logical_replication_slot('anew', 'pgoutput')`;
    const behindGap = await progress(cursor);
    assertMatch(behindGap.gaps[0]!.what, /slot is ahead of the cursor/);
    assertEquals((await progress(cursor)).gaps, behindGap.gaps);
    await sql`insert into plain values (5)`;
    assertEquals(aftersOf(await source.take(1, behindGap.cursor)), [{ id: 5 }]);
    assertEquals((await progress(behindGap.cursor)).gaps, []);
    const replaced = await progress(cursor.replace(/\d+/, "1"));
    assertMatch(replaced.gaps[0]!.what, /Server was replaced/);
  });

  await t.step("reads on behind a text that is not UTF-8", async () => {
    const { stage, check, open } = trialOn(server);
    await sql`create database old encoding 'SQL_ASCII' template template0`;
    const given = { url: url.replace(/postgres$/, "old"), tables: ["people"] };
    const old = server.clientOf("old");
    await using _old = { [Symbol.asyncDispose]: () => old.end() };
    await old`create table people (name text primary key)`;
    assertStringIncludes(await check(given), "SQL_ASCII");
    await using source = await open(given);
    await old.unsafe("insert into people values (E'Ren\\351e'), ('Zoë')");
    const [latin, next] = await source.take(2);
    assertStringIncludes(
      Buffer.from(latin!.payload!).toString("latin1"),
      '"after":{"name":"Renée"}',
    );
    assertEquals(aftersOf([next!]), [{ name: "Zoë" }]);
    await source.take(2);
    assertEquals(
      stage.logged.filter((line) => /not UTF-8/.test(line)).length,
      1,
    );

    await sql`create database windows encoding 'WIN1252' template template0`;
    const windows = server.clientOf("windows");
    await windows`create publication mine`.finally(() => windows.end());
    assertMatch(
      await check({
        url: url.replace(/postgres$/, "windows"),
        publication: "mine",
        slot: "windows",
      }),
      /has no tables.*encoding WIN1252/s,
    );
  });

  await t.step("apply names what cannot arrive, or harms writes", async () => {
    const { check, refusal } = trialOn(server);
    await sql.unsafe(`create unlogged table fleeting (id int primary key);
      create table deferred (id int primary key deferrable);
      create table sums (id int primary key, twice int generated always as (2 * id) stored);
      create table split (id int, code int) partition by list (id);
      create table one partition of split (primary key (id)) for values in (1);
      create table two partition of split (primary key (code)) for values in (2);
      create user guest replication password 'elephant';
      alter table sums owner to guest`);
    assertMatch(await refusal({ tables: ["fleeting"] }), /unlogged/);
    assertMatch(
      await refusal({ tables: ["deferred"] }),
      /primary key that is not deferrable/,
    );
    assertMatch(await check({ tables: ["sums"] }), /generated columns "twice"/);
    const guest = url.replace("//postgres", "//guest");
    assertMatch(await refusal({ url: guest, tables: ["sums"] }), /CREATE/);
    assertMatch(
      await check({ tables: ["split"] }),
      /different replica identities.*Give each new partition/s,
    );
    await sql`create table three partition of split for values in (3)`;
    assertMatch(await refusal({ tables: ["split"] }), /partition three needs/);
    await server.restart("synchronous_standby_names=*");
    assertMatch(await check({ tables: ["plain"] }), /commits can wait/);
  });
});

testOrSkip(postgres18Missing, "postgres source on version 18", async (t) => {
  await using server = await PostgresServer.start(18);
  const { sql } = server;
  await sql.unsafe(
    `create table posts (id int primary key, twice int generated always as (2 * id) stored);
    alter table posts replica identity full`,
  );
  const given = { tables: ["posts"], slot: "posts" };
  const hasFailover = async () =>
    (await sql`select failover from pg_replication_slots`)[0]!.failover;

  await t.step("sends stored columns from a failover slot", async () => {
    await using source = await trialOn(server).open(given);
    await sql.unsafe("insert into posts values (1); update posts set id = 2");
    assertEquals(aftersOf(await source.take(2))[1], { id: 2, twice: 4 });
    assertEquals(await hasFailover(), true);
    await using _standby = await standbyOf(server);
    assertMatch(await trialOn(server).check(given), /synchronized_standby/);
  });

  await t.step("reads an older slot while a standby is down", async () => {
    await sql.unsafe(`create publication posts for table posts;
      comment on publication posts is 'Created by a Conveyor pipeline'`);
    await sql`select pg_create_logical_replication_slot('posts', 'pgoutput')`;
    await sql`select pg_create_physical_replication_slot('down')`;
    await server.restart("synchronized_standby_slots=down");
    {
      const { check, open } = trialOn(server);
      assertMatch(
        await check({ tables: ["posts"] }),
        /no changes until.*"down"/,
      );
      assertEquals(await check(given), "");
      await using source = await open(given);
      await sql`update posts set id = 3`;
      assertEquals(aftersOf(await source.take(1)), [{ id: 3, twice: 6 }]);
    }
    await sql`select pg_drop_replication_slot('down')`;
    await server.restart();
  });

  await t.step("starts while a table of the user is locked", async () => {
    await sql.unsafe(`create table busy (id int primary key);
      create publication busy for table busy`);
    await using source = await trialOn(server).open({ publication: "busy" });
    await sql`insert into busy values (1)`;
    await sql.begin(async (migration) => {
      await migration`lock table busy`;
      assertEquals(aftersOf(await source.take(1)), [{ id: 1 }]);
    });
  });

  await t.step("never publishes a virtual column of an identity", async () => {
    const { check, refusal, open } = trialOn(server);
    await sql`alter table posts add half int generated always as (id / 2) virtual`;
    assertMatch(await refusal(given), /virtual column "half"/);
    await rejection(open(given), Code.FailedPrecondition);
    await sql`update posts set id = 4`;
    await sql`alter table posts replica identity default`;
    assertMatch(await check(given), /generated columns "half"\./);
  });

  await t.step("reports a publication that is dropped", async () => {
    const { stage, check, open } = trialOn(server);
    await sql`create publication mine for table posts`;
    assertMatch(await check({ publication: "mine" }), /"twice", "half"/);
    await using source = await open({ publication: "mine" });
    await using reading = await source.read();
    await reading.next();
    await sql`drop publication mine`;
    await sql`insert into posts values (5)`;
    const { message } = await rejection(
      reading.take(1),
      Code.FailedPrecondition,
    );
    assertStringIncludes(message, '"mine": it does not exist');
    assertMatch(stage.logged.join(), /PostgreSQL warns: .*"mine"/);
    assertMatch(reading.gaps[0]!.what, /Publication was missing.*"mine"/);
  });
});
