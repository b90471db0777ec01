/**
 * Goal: this version finishes each `cutover` that release 7948727 has begun, and respects those that it has
 * finished. Method: the release comes from the Git history. No user may set `session_replication_role`.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { disconnect } from "../../lib/connectors/postgres/database.ts";
import type { SinkOptions } from "../../lib/connectors/postgres/definition.ts";
import { TargetSide } from "../../lib/connectors/postgres/cutover/target_side.ts";
import { WriteGuard } from "../../lib/connectors/postgres/cutover/write_guard.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";
import { Moving } from "../integration/cutover/moving.ts";
import { MySqlMoving } from "../integration/cutover/mysql_moving.ts";
import { mysqlMissing, MySqlServer } from "../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";

const missing = postgresMissing ?? mysqlMissing("mysql") ??
  await releaseMissing("7948727");
const before = ["--verify", "before"];
const validKeys =
  "select conname from pg_constraint where contype = 'f' and convalidated";

const shop = `
  create table kinds (id int primary key);
  create table items (id int primary key, kind int, constraint of_kind foreign key (kind) references kinds (id));
  insert into kinds values (1);
  insert into items values (1, 1)`;

testOrSkip(
  missing,
  "the cutovers of release 7948727",
  (t) =>
    withVersions("7948727", async ({ released, present }) => {
      await using server = await PostgresServer.start({ superuser: false });
      await using from = await MySqlServer.start({
        flavor: "mysql",
        superuser: false,
      });
      await using old = await HostedRouter.start(released);
      await using proven = await Moving.create("proven", old, server);
      await using sealed = await Moving.create("sealed", old, server);
      await using made = await MySqlMoving.create("made", old, from, server);
      await using lifted = await MySqlMoving.create(
        "lifted",
        old,
        from,
        server,
      );

      for (const { source } of [proven, sealed]) await source.unsafe(shop);
      await sealed.source`create view totals as select count(*) from items`;
      await sealed.sourceAdmin.unsafe(
        "set session_replication_role = replica; insert into items values (2, 9)",
      );
      await made.source(
        "create table Users (Id int primary key, Active tinyint(1), Seen datetime, Mail varchar(9) not null unique)",
        "insert into Users values (1, 1, '2026-01-31 13:45', 'a')",
      );
      await lifted.source(...shop.split(";"));
      await lifted.target.unsafe(shop);
      await proven.mirror();
      await sealed.mirror();
      await made.mirror(
        {},
        { lower_case: true, tinyint1: "boolean", time_zone: "Europe/Berlin" },
      );
      await lifted.mirror(
        {},
        { replace_rows: true, foreign_keys: "at_switch" },
      );
      const [{ proof }] = await Promise.all([
        proven.defaultCutover(0, "--prepare", ...before),
        // The orphan fails the validation of its key, after the switch.
        sealed.defaultCutover(1, "--leave-out", "view public.totals"),
        made.defaultCutover(0, "--prepare"),
        lifted.defaultCutover(0, "--prepare"),
      ]);
      assertEquals(await lifted.texts(validKeys), []);
      await using typed = await MySqlMoving.create("typed", old, from, server);
      await typed.source(
        "create table users (id int primary key, enabled bit(1) default 1, name varchar(9) comment 'x')",
        "create table posts (id int primary key, at timestamp)",
        "set time_zone = '+00:00'",
        "insert into users values (1, 1, 'a')",
        "insert into posts values (1, '2026-01-04 23:30')",
      );
      await typed.texts(
        "create table posts (id int primary key, at timestamp(0))",
      );
      await typed.mirror(
        {},
        { tinyint1: "boolean", time_zone: "Europe/Berlin" },
      );
      await typed.defaultCutover(0, "--prepare");
      await using moved = await MySqlMoving.create("moved", old, from, server);
      await moved.source("create table items (id int primary key)");
      await moved.mirror();
      await moved.defaultCutover(0);
      await t.step(
        "the release writes under a guard, as its mirror",
        async () => {
          const options = { url: proven.targetUrl } as SinkOptions;
          const side = new TargetSide(options, {
            pipelineId: "proven",
            stageId: "copy",
          });
          await using _ = { [Symbol.asyncDispose]: () => disconnect(side.sql) };
          const guard = new WriteGuard(side);
          await guard.create();
          const { tables } = await guard.read();
          await proven.source`insert into kinds values (3)`;
          await until(async () =>
            (await proven.target`table kinds`).length === 2
          );
          assertEquals(await guard.read(), { changedRows: 1, tables });
        },
      );
      old.process.signal("SIGTERM");
      await old.process.ended();

      await using router = await HostedRouter.start(present);
      for (const it of [proven, sealed, made, lifted, typed, moved]) {
        it.router = router;
      }

      await t.step("switch with the stored proof", async () => {
        await proven.source`insert into items values (2, 1)`;
        // That proof has no guard.
        await proven.target`insert into kinds values (7)`;
        assertStringIncludes(
          (await proven.cutover(78, ...before)).stderr,
          "wrong rows in public.kinds",
        );
        await proven.target`delete from kinds where id = 7`;
        assertEquals((await proven.cutover(0, ...before)).proof, proof);
        await proven.assertEqualDumps();
        await proven.assertEqualData();
      });

      await t.step(
        "validate a late key, leave a view out, and name a later write",
        async () => {
          await sealed.target`insert into kinds values (9)`;
          await sealed.cutover(0);
          assertEquals(
            [...await sealed.target.unsafe(validKeys)],
            [{
              conname: "of_kind",
            }],
          );
          await sealed.source`insert into kinds values (2)`;
          assertMatch(
            (await sealed.cutover(78)).stderr,
            /after the switch.*: table public.kinds/,
          );
        },
      );

      await t.step(
        "keep the fitted types, and relax the rules that the source has dropped",
        async () => {
          await made.source(
            "alter table Users drop index Mail, modify Mail varchar(9) null",
            "insert into Users values (2, 0, '2026-07-01 12:00', 'a'), (3, 1, null, null)",
          );
          await made.cutover(0);
          assertEquals(
            await made.texts(
              "select concat_ws(' ', id, active, seen at time zone 'UTC', mail) from users order by id",
            ),
            ["1 t 2026-01-31 12:45:00 a", "2 f 2026-07-01 10:00:00 a", "3 t"],
          );
        },
      );

      await t.step(
        "keep a bit as a number, and repair shifted times",
        async () => {
          await typed.source("insert into users values (2, 0, 'b')");
          const { warnings } = await typed.cutover(0, "--check");
          assertMatch(
            `${warnings}`,
            /stored UTC.*typed.posts.at.*bit\(1\).*typed.users.enabled/,
          );
          assertEquals((await router.ctl("verify", "typed")).code, 1);
          assertEquals(
            (await router.ctl("verify", "typed", "--repair")).code,
            0,
          );
          await typed.cutover(0);
          assertEquals(
            await typed.texts(
              "select concat_ws(' ', enabled, pg_typeof(name), at) from users, posts order by 1",
            ),
            ["0 text 2026-01-05 00:30:00", "1 text 2026-01-05 00:30:00"],
          );
        },
      );

      await t.step("restore a lifted key", async () => {
        await lifted.cutover(0);
        assertEquals(await lifted.texts(validKeys), ["of_kind"]);
      });

      await t.step("name a write to MySQL after the switch", async () => {
        await moved.cutover(0);
        await moved.source("insert into items values (1)");
        assertStringIncludes(
          (await moved.cutover(78)).stderr,
          "lacks these changes: table moved.items",
        );
      });
    }),
);
