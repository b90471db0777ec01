/** `conveyor verify` for a mirror in PostgreSQL. The tests damage the target behind the mirror's back. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { VerifyClient } from "../../../clients/verify_client.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { createEveryType, insertEveryValue } from "./all_types.ts";
import { difference, rowsOf } from "./targets.ts";
import { longStep, VerifiedMirror } from "./verified_mirror.ts";

shortenPolls();

testOrSkip(postgresMissing, "verify of PostgreSQL", async (t) => {
  await using target = await PostgresServer.start();
  await using mirror = await VerifiedMirror.start();
  const { router, source } = mirror;
  const assertCopied = async () =>
    assertEquals(
      await difference(source.sql, { rows: (it) => rowsOf(target.sql, it) }),
      undefined,
    );
  await mirror.apply({ postgres: { url: target.url, mirror: true } });

  await t.step("waits for the first copy, and counts every row", async () => {
    const { tables } = await mirror.assertSound();
    assertEquals(tables.map(({ rows }) => rows), [1200, 2500]);
  });

  await t.step(
    "fails at a table without a key, and names all else",
    async () => {
      await source.sql.unsafe(
        `create table notes (note text); create view v as select 1;
      create schema other; create table other.t (id serial); select lo_create(7001)`,
      );
      const { code, stdout, stderr } = await router.ctl("verify", "shop");
      await source.sql`drop table notes`;
      assertEquals(code, 1);
      assertMatch(stdout, /notes is not mirrored.*key/);
      assertMatch(
        stdout,
        /large objects: 7001\n.*tables: other.t, public.notes\n.*sequences: other.t_id_seq\n.*views: public.v\n/,
      );
      assertMatch(stderr, /left out: 1.*"exclude"/);
    },
  );

  await t.step(
    "waits for a new table, and sees what the target rounds",
    async () => {
      await source.sql.unsafe(`create domain amount as numeric(14, 6);
      create type part as (price numeric(14, 6));
      create table prices (id int primary key, a amount, b amount[], c part, d int, e timestamp, f char(2), g real, h int);
      insert into prices values (1, 0.004321, '{0.004321}', row(0.004321), 1, '2026-01-01 10:00', 'a', 1e6, 5)`);
      const { tables } = await mirror.assertSound();
      assertEquals(tables.map(({ rows }) => rows), [1200, 2500, 1]);
      await target.sql.unsafe(
        `alter domain amount rename to wide; alter type part rename to whole;
      create domain amount as numeric(10, 2); create type part as (price numeric(10, 2));
      alter table prices alter a type amount, alter b type amount[], alter c type part using row((c).price),
        drop d, add d int generated always as (2) stored, alter e type date,
        alter f type char(5), alter g type float8, alter h type numeric(12, 2)`,
      );
      assertEquals(
        (await mirror.verify()).named,
        ['public.prices {"id":1} different a,b,c,d,e'],
      );
      await source.sql`drop table prices`;
    },
  );

  await longStep(
    t,
    "raises no false alarm in 20 runs under writes",
    () => mirror.assertSoundUnderWrites(),
  );

  await t.step("names wrong rows under writes, and repairs them", async () => {
    {
      await using _ = mirror.writes();
      await target.sql.unsafe(`delete from orders where id = 7;
        insert into orders (id) values (9999);
        update orders set total = total + 0.01 where id = 8;
        update orders set doc = null where id = 9;
        update "Tags" set name = 'Ü2' where name = 'ü2'`);
      await mirror.assertMends([
        'public.Tags {"name":"Ü2","day":"2026-01-01"} extra',
        'public.Tags {"name":"ü2","day":"2026-01-01"} missing',
        'public.orders {"id":7} missing',
        'public.orders {"id":8} different total',
        'public.orders {"id":9999} extra',
        'public.orders {"id":9} different doc',
      ]);
    }
    await mirror.assertSound();
    await assertCopied();
  });

  await longStep(
    t,
    "copies a table that is lost, or has an impossible key",
    async () => {
      await target.sql.unsafe(`drop table "Tags";
      alter table orders alter id type bigint; insert into orders (id) values (2 ^ 40)`);
      const { code, stdout, stderr } = await router
        .ctl("verify", "shop", "--repair", "--limit", "2");
      assertEquals(code, 0, stderr);
      assertMatch(
        stdout,
        /public.Tags +1200 +1200 +0 [^]*"1099511627776"} +extra[^]*repaired: 1201/,
      );
      assertMatch(stderr, /Rows not named: 1199/);
      await assertCopied();
    },
  );

  await longStep(
    t,
    "waits for a migration, and compares every type",
    async () => {
      await source.sql`alter table orders add note text default 'new'`;
      await createEveryType(source.sql);
      await insertEveryValue(source.sql);
      await until(async () =>
        (await target.sql`select from pg_tables where tablename = 'every_type'`)
          .length > 0
      );
      await mirror.assertSound();
    },
  );

  await t.step(
    "does not blame a commit that queries cannot see yet",
    async () => {
      const standby = (name: string) =>
        source.sql.unsafe(
          `alter system set synchronous_standby_names = '${name}'`,
        )
          .then(() => source.sql`select pg_reload_conf()`);
      await standby("absent");
      // The commits of a new server process wait only after it has read the setting.
      let id = 5000;
      const commits: Promise<unknown>[] = [];
      await until(async () => {
        commits.push(
          source.sql`insert into orders (id) values (${++id})`.execute(),
        );
        await until(async () =>
          (await target.sql`select from orders where id = ${id}`).length > 0
        );
        return (await source.sql`select from orders where id = ${id}`)
          .length === 0;
      });
      await using client = await VerifyClient.connect(router.url);
      const named = [];
      let hasWaited = false;
      for await (
        const { activity, rows } of client.verify({ pipelineId: "shop" })
      ) {
        named.push(...rows);
        if (!activity.includes("the end of transaction")) continue;
        hasWaited = true;
        await standby("");
      }
      await standby("");
      await Promise.all(commits);
      assertEquals([named, hasWaited], [[], true]);
    },
  );

  await t.step("ends when its caller goes away", async () => {
    const connections = async () =>
      (await source
        .sql`select from pg_stat_activity where application_name = 'conveyor'`)
        .length;
    const before = await connections();
    await target.sql.begin(async (locking) => {
      await locking`lock table orders`;
      const waiting = () => target.sql`select from pg_locks where not granted`;
      const client = await VerifyClient.connect(router.url);
      const ended = assertRejects(() =>
        Array.fromAsync(client.verify({ pipelineId: "shop" }))
      );
      await until(async () => (await waiting()).length > 0);
      await client.close();
      await ended;
      await until(async () => await connections() <= before);
    });
  });

  await longStep(t, "exits with 69 if the router stops meanwhile", async () => {
    await target.sql.begin(async (locking) => {
      await locking`lock table orders`;
      const ended = router.ctl("verify", "shop");
      await until(async () =>
        (await target.sql`select from pg_locks where not granted`).length > 0
      );
      await router.restart("SIGTERM");
      const { code, stdout } = await ended;
      assertEquals([code, stdout], [69, ""]);
    });
  });

  await longStep(t, "refuses Kafka", async () => {
    await mirror.apply({
      kafka: { brokers: [`127.0.0.1:${freePort()}`], mirror: true },
    });
    await assertRejects(
      () => mirror.verify(),
      Error,
      "kafka cannot read its rows back",
    );
  });

  await t.step("says why it cannot compare", async () => {
    await assertRejects(
      () => mirror.verify("--stage", "read"),
      Error,
      'no stage "read" with mirror',
    );
    const { url } = source;
    await router.apply(JSON.stringify({
      id: "shop",
      enabled: true,
      stages: [
        {
          id: "read",
          connector: {
            postgres: { url, tables: ["public.*"], existing_rows: true },
          },
        },
        { id: "price", transform: "price" },
        {
          id: "copy",
          connector: { postgres: { url: target.url, mirror: true } },
        },
      ],
      edges: ["read -> price -> copy"],
    }));
    await assertRejects(
      () => mirror.verify(),
      Error,
      'pass the service of stage "price"',
    );
    await router.ctl("disable", "shop");
    await assertRejects(
      () => mirror.verify(),
      Error,
      '78: Cannot verify pipeline "shop": it is disabled',
    );
  });
});

testOrSkip(
  postgresMissing ?? natsMissing,
  "verify behind a buffer and a function",
  async (t) => {
    await using nats = await NatsServer.start();
    await using target = await PostgresServer.start();
    await using mirror = await VerifiedMirror.start();
    await target.sql`create table orders (id int primary key, tag text)`;
    const apply = (body: string) =>
      mirror.apply(
        { postgres: { url: target.url, mirror: true } },
        {
          buffer: {
            jetstream: {
              servers: [nats.address],
              stream: "shop",
              partitions: 1,
            },
          },
          code:
            `export default (record) => { const { after } = record.json; ${body}; return record; }`,
        },
      );
    await apply(
      `if (after?.id === 5) return null; if (after?.email) { after.email = "hidden"; after.tag = "masked"; }`,
    );

    await t.step("compares what the function returns", async () => {
      await mirror.assertSound();
      await target.sql.unsafe(`insert into orders (id) values (5);
      update orders set email = 'é"6', tag = null where id = 6`);
      await mirror.assertMends([
        'public.orders {"id":5} extra',
        'public.orders {"id":6} different email,tag',
      ]);
    });

    await t.step("waits for the records in the buffer", async () => {
      await using client = await VerifyClient.connect(mirror.router.url);
      using locking = await target.sql.reserve();
      await locking.unsafe("begin; lock table orders in share mode");
      await mirror.source.sql`update orders set total = 1 where id = 1`;
      const named = [];
      let hasWaited = false;
      for await (
        const { activity, rows } of client.verify({ pipelineId: "shop" })
      ) {
        named.push(...rows);
        if (!activity.includes("the buffer")) continue;
        hasWaited = true;
        await locking`rollback`;
      }
      assertEquals([named, hasWaited], [[], true]);
    });

    await longStep(t, "says which function it cannot compare", async () => {
      for (
        const [body, reason] of [
          [
            "if (after?.id) after.share = Math.random()",
            /another result each time/,
          ],
          ["if (after?.id) after.id++", /"id":.*"mask" changes the key/],
          ["return [record, record]", /"mask" returns 2 records/],
          ['throw new Error("no")', /"mask" fails: .*no/],
        ] as const
      ) {
        await apply(body);
        const { message } = await assertRejects(() => mirror.verify(), Error);
        assertMatch(message, reason);
      }
    });
  },
);
