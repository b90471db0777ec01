/**
 * Goal: this version goes on from what the mirrors of release 7948727 have stored. Method: these forms name a
 * server, so the release comes from the Git history. It is killed, and the source changes while no router runs.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { chain, query } from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import {
  copyPhases,
  said,
  untilEqual,
  untilSound,
} from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { mysqlMissing, MySqlServer } from "../fixtures/servers/mysql.ts";
import { natsMissing, NatsServer } from "../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";

const missing = postgresMissing ?? natsMissing ?? mysqlMissing("mysql") ??
  await releaseMissing("7948727");

const tables = `
  create table entries (id int primary key);
  create table flags (id int primary key, active int);
  create table gone (id int primary key);
  create table cards (id int primary key, card text) partition by range (id);
  create table cards_low partition of cards for values from (0) to (9);
  create table archive (like cards including all) partition by range (id);
  insert into flags values (1, 1);
  insert into gone values (1);
  insert into cards values (1, 'secret')`;

/** The partition takes the excluded values to a table that would send them. */
const later = `
  insert into flags values (2, 0);
  alter table cards detach partition cards_low;
  alter table archive attach partition cards_low for values from (0) to (9)`;

/** With the router's variable `HOLD`, it stops the mirror in the middle of a transaction. */
const gate = {
  function: {
    secrets: { hold: "${env:HOLD:-}" },
    code: `export default (record, { secrets }) => {
      if (secrets.hold && record.json.after?.id > 50) throw new Error("Half way");
      return record;
    };`,
  },
  batch: { max_records: 10 },
};

testOrSkip(
  missing,
  "the mirrors of release 7948727",
  (t) =>
    withVersions("7948727", async ({ folder, released, present }) => {
      await using source = await PostgresServer.start();
      await using target = await PostgresServer.start();
      await using mysql = await MySqlServer.start("mysql");
      await using nats = await NatsServer.start();
      const atTarget = (sql: string) => () =>
        target.sql.unsafe(sql).values().then((rows) => rows.flat(), String);
      const read = (kind: string, url: string, options: object) => ({
        connector: { [kind]: { url, existing_rows: true, ...options } },
      });
      const buffer = (stream: string) => ({
        jetstream: { servers: [nats.address], stream, partitions: 1 },
      });
      const copy = {
        connector: { postgres: { url: target.url, mirror: true } },
      };
      const pipelines = [
        {
          ...chain("whole", {
            read: read("postgres", source.url, { tables: ["entries"] }),
            gate,
            copy,
            lite: { connector: { sqlite: { path: "shop.db", mirror: true } } },
          }),
          edges: ["read -> gate -> copy", "gate -> lite"],
          buffer: buffer("whole"),
        },
        chain("notes", {
          read: read("postgres", source.url, {
            tables: ["public.*"],
            exclude: ["entries"],
            exclude_columns: ["cards.card"],
          }),
          copy,
        }),
        {
          ...chain("kin", {
            read: read("mysql", mysql.url, { tables: ["shop.*"] }),
            copy,
          }),
          buffer: buffer("kin"),
        },
      ];
      await source.sql.unsafe(tables);
      await target.sql`create table flags (id int primary key, active boolean)`;
      await mysql.query(
        "create table kinds (id int primary key)",
        "create table items (id int primary key, kind int, foreign key (kind) references kinds (id) on delete cascade)",
        "create table logs (note text)",
        "insert into kinds values (1), (2)",
        "insert into items values (1, 1), (2, 2)",
        "insert into logs values ('a')",
      );
      await using stack = new AsyncDisposableStack();
      const locker = stack.adopt(
        await target.sql.reserve(),
        (it) => it.release(),
      );
      {
        await using router = await HostedRouter.start({
          ...released,
          env: { HOLD: "yes" },
        });
        await router.apply(
          pipelines.map((it) => JSON.stringify(it)).join("\n---\n"),
        );
        for (
          const [id, count] of Object.entries({ whole: 1, notes: 4, kin: 3 })
        ) {
          await untilEqual(
            router,
            async () =>
              (await copyPhases(router, id)).filter((it) =>
                it.endsWith("following")
              ).length,
            count,
          );
        }
        await untilEqual(
          router,
          atTarget("select count(*)::int from shop.items, shop.logs, flags"),
          [2],
        );
        await source.sql`drop table gone`;
        await source.sql`insert into entries select generate_series(1, 99)`;
        await untilEqual(
          router,
          atTarget("select exists(table conveyor.kept_changes)"),
          [true],
        );
        await untilEqual(
          router,
          () =>
            Promise.try(() =>
              query(folder, "select count(*) > 0 from _conveyor_kept_changes")
            ).catch(String),
          [[1]],
        );
        assertEquals(await atTarget("table entries")(), []);
        await untilSound(
          router,
          async () =>
            (await said(router, "status", "notes")).includes(
                "public.gone is no longer",
              )
              ? undefined
              : "It follows the table",
        );

        // The target cannot write, so the notice of the cascade stays in the buffer.
        await locker.unsafe("begin; lock shop.kinds in share mode");
        await mysql.query("delete from kinds where id = 1");
        await untilEqual(
          router,
          atTarget("select count(*)::int from pg_locks where not granted"),
          [1],
        );
      }
      await locker`rollback`;
      await source.sql.unsafe(later);
      await mysql.query("insert into logs values ('a')");
      await using router = await HostedRouter.start(present);

      await t.step(
        "end a kept transaction with the rest from the buffer",
        async () => {
          await untilEqual(
            router,
            atTarget("select count(*)::int from entries"),
            [99],
          );
          await untilEqual(
            router,
            () => query(folder, "select count(*) from public_entries"),
            [[99]],
          );
        },
      );

      await t.step(
        "keep a type that the user chose",
        () =>
          untilEqual(router, atTarget("select active from flags order by id"), [
            true,
            false,
          ]),
      );

      await t.step(
        "keep an excluded column out after its partition has moved",
        async () => {
          await untilSound(
            router,
            async () =>
              /archive.*"card"/.test(await said(router, "status", "notes"))
                ? undefined
                : "The archive does not wait",
          );
          assertEquals(await atTarget("select card from archive")(), []);
        },
      );

      await t.step("name a copy that is no longer followed", async () => {
        assertMatch(
          await said(router, "status", "notes"),
          /public.gone is no longer followed/,
        );
      });

      await t.step("run a cascade from the buffer", async () => {
        await untilEqual(router, atTarget("select id from shop.items"), [2]);
      });

      await t.step(
        "follow a table without a key",
        () =>
          untilEqual(router, atTarget("select note from shop.logs"), [
            "a",
            "a",
          ]),
      );
    }),
);
