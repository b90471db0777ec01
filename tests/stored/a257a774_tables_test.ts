/**
 * Goal: this version goes on from what release a257a774 has left in databases, and from its notes that expire or
 * cannot be copied. Method: the release comes from the Git history.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { mayBeRestored } from "../../lib/router/recovery/last_run.ts";
import type { ServerProcessOptions } from "../fixtures/process/server_process.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  chain,
  conveyor,
  file,
  linesOf,
  query,
} from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { Hooks } from "../fixtures/releases/a257a774/hooks.ts";
import { copyPhases, said, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { recipe } from "../integration/cutover/applications.ts";
import { MySqlMoving } from "../integration/cutover/mysql_moving.ts";
import { mysqlMissing, MySqlServer } from "../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";
import { mysqlSite, postgresSite } from "../integration/upkeep/sites.ts";

testOrSkip(
  postgresMissing ?? mysqlMissing("mysql") ??
    await releaseMissing("a257a774"),
  "the tables of release a257a774",
  (t) =>
    withVersions("a257a774", async ({ folder, released, present }) => {
      await using server = await PostgresServer.start({ superuser: false });
      await using mysql = await MySqlServer.start("mysql");
      const { sql, url } = server;

      await t.step("a copy tells its own rules from the user's", async () => {
        const source = await postgresSite(server);
        const targets = [await postgresSite(server), await mysqlSite(mysql)];
        const copy = async (version: ServerProcessOptions) => {
          for (const target of targets) {
            const line = `copy ${source.url} ${target.url} --table t --replace`;
            const { code, stderr } = await conveyor(version, line);
            assertEquals(code, 0, stderr);
          }
        };
        await source.query(
          `create table t (id int primary key, code int not null);
          create unique index codes on t (code); insert into t values (1, 7)`,
        );
        await copy(released);
        for (const target of targets) {
          await target.query("create index mine on t (code, id)");
        }
        await source.query(
          `drop index codes; alter table t alter code drop not null;
          insert into t values (2, 7), (3, null)`,
        );
        await copy(present);
        for (const target of targets) {
          const rows = await target.query("select code from t order by id");
          assertEquals(rows.map(({ code }) => code), [7, 7, null]);
          assertMatch(`${await target.shape("t")}`, /mine/);
        }
      });

      const hooks = new Hooks();
      const { env } = hooks;
      await using old = await HostedRouter.start({ ...released, env });
      await using adopted = await MySqlMoving.create(
        "adopted",
        old,
        mysql,
        server,
      );
      await adopted.source("create table item (id int primary key, note text)");
      await server.psql(
        adopted.targetUrl,
        "create table item (id int primary key, remark text)",
      );
      await adopted.mirror({}, recipe);

      await sql.unsafe(
        "create table padded (id int primary key, c char(4)); insert into padded values (1, 'ab')",
      );
      const changes = { url, tables: ["padded"] };
      const out = { connector: "log" };
      const apply = (pipeline: object) => old.apply(JSON.stringify(pipeline));
      await apply(
        chain("edited", { read: { connector: { postgres: changes } }, out }),
      );
      await apply(chain("padded", {
        read: { connector: { postgres: { ...changes, existing_rows: true } } },
        out: { connector: { sqlite: { path: "shop.db", mirror: true } } },
      }));
      await untilEqual(old, () => copyPhases(old, "padded"), [
        "public.padded following",
      ]);
      await untilEqual(
        old,
        async () =>
          (await sql`select from pg_replication_slots where confirmed_flush_lsn is not null`)
            .length,
        2,
      );
      await said(old, "disable", "edited", "--drain");
      await sql`insert into padded values (2, 'ab')`;
      await apply(chain("edited", { other: { source: "other" }, out }));
      const gaps = JSON.parse(await said(old, "gaps", "-o", "json"));

      await sql.unsafe(`create table days (id int primary key, at date);
        insert into days values (1, '2020-01-01'), (2, '2020-01-09')`);
      const daily = {
        url,
        query: "select * from days",
        cursor: "at",
        key: ["id"],
        every: "24h",
      };
      const days = () =>
        linesOf(`${folder}/days.jsonl`).map((it) => JSON.parse(it).id);
      await apply(
        chain("days", {
          read: { connector: { postgres: daily } },
          out: file({ path: "days.jsonl" }),
        }),
      );
      await untilEqual(old, days, [1, 2]);
      await said(old, "disable", "days", "--drain");
      await said(
        old,
        "offsets",
        "reset",
        "days/read",
        "--to",
        "2020-01-05T00:00:00Z",
        "--yes",
      );

      await apply(hooks.pipeline);
      await hooks.sendAccepted();
      await hooks.sendRefused();
      await hooks.untilProblems(old, ["requests_refused"]);
      old.process.signal("SIGTERM");
      await old.process.ended();

      await t.step(
        "a directory in its place does not count as restored",
        async () => {
          assertEquals(await mayBeRestored(`${folder}/data`), false);
        },
      );
      await using router = await HostedRouter.start({ ...present, env });
      adopted.router = router;

      await t.step(
        "refused webhooks stay a problem until one passes",
        async () => {
          await hooks.untilProblems(router, ["requests_refused"]);
          await hooks.sendAccepted();
          await hooks.untilProblems(router, []);
        },
      );

      await t.step("a source starts at the time of its reset", async () => {
        await said(router, "enable", "days");
        await untilEqual(router, days, [1, 2, 2]);
      });

      await t.step("an edit keeps its gap", async () => {
        assertEquals(gaps.length, 1);
        assertEquals(
          JSON.parse(await said(router, "gaps", "-o", "json")),
          gaps,
        );
      });

      await t.step("a column in SQLite still ignores its padding", async () => {
        await sql.unsafe(
          "alter table padded add n int; insert into padded values (3, 'ab')",
        );
        await untilEqual(
          router,
          () =>
            query(folder, "select count(*) from public_padded where c = 'ab'"),
          [[3]],
        );
      });

      await t.step(
        "a cutover names the column that the mirror has added",
        async () => {
          const { warnings } = await adopted.cutover(0);
          assertMatch(warnings.join("\n"), /added .*column public.item.note/);
        },
      );
    }),
);
