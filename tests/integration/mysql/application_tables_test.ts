/** An application leaves MySQL or MariaDB. Its own migrations have made the tables at PostgreSQL. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import { becomes, texts } from "../mirror/postgres_scenarios/shop.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

shortenPolls();

const long = "a".repeat(63), short = "a".repeat(54);
const [one, two, three] = ["1", "2", "3"].map((digit) => digit.repeat(32));

for (const flavor of flavors) {
  testOrSkip(
    mysqlMissing(flavor) ?? postgresMissing,
    `the tables of an application on ${flavor}`,
    async (t) => {
      await using source = await MySqlServer.start(flavor);
      await using target = await PostgresServer.start();
      await using router = await EmbeddedRouter.start();
      const { sql } = target;
      await source.query(
        `create table users (id varchar(36) primary key, active tinyint(1), seen datetime(6), data json,
        name varchar(3) charset utf8mb4, n int unsigned)`,
        `insert into users values ('${one}', 1, '2026-01-02 03:04:05.000006', '{"b": 1, "a": 2}', 'abc', 1),
        ('22222222-2222-2222-2222-222222222222', 0, null, null, null, null)`,
        `create table ${long}1 (xmin int primary key, ${long}1 int, ${long}2 int)`,
        `create table ${long}2 (id int primary key)`,
        `insert into ${long}1 values (1, 2, 3)`,
        "create table visits (id char(32), at datetime(6), since time(6), primary key (id, at))",
        `insert into visits values ('${one}', '2026-01-02 03:04:05.5', '12:00:00.25')`,
      );
      await sql.unsafe(`create schema shop; create table shop.users (
      id uuid primary key, active boolean, seen timestamptz, data jsonb, name varchar(3), n integer);
      create table shop.visits (id uuid, at timestamptz, since time, primary key (id, at))`);
      const mysql = {
        url: source.url,
        tables: ["shop.*"],
        existing_rows: true,
      };
      await router.apply(JSON.stringify({
        id: "shop",
        enabled: true,
        stages: [
          { id: "read", connector: { mysql } },
          {
            id: "copy",
            connector: { postgres: { url: target.url, mirror: true } },
          },
        ],
        edges: ["read -> copy"],
      }));
      const verify = async (...flags: string[]): Promise<string> => {
        const { code, stdout, stderr } = await router.ctl(
          "verify",
          "shop",
          ...flags,
        );
        assertEquals(code, 0, stdout + stderr);
        return stdout + stderr;
      };
      const types =
        `select string_agg(format_type(atttypid, atttypmod), ', ' order by attnum)
      from pg_attribute where attrelid = 'shop.users'::regclass and attnum > 0`;
      const [made] = await texts(sql, types);

      await t.step(
        "the types stay, and verify finds only a wrong row",
        async () => {
          await verify();
          await becomes(
            sql,
            "select name from shop.users where active and seen = '2026-01-02 03:04:05.000006Z' and data->'a' = '2'",
            ["abc"],
          );
          assertEquals(await texts(sql, types), [made]);
          await sql.unsafe(
            `insert into shop.users values ('${three}'); update shop.users set active = true where not active`,
          );
          assertMatch(await verify("--repair"), /active/);
          assertEquals(
            await texts(
              sql,
              "select replace(id::text, '-', '') || active from shop.users order by 1",
            ),
            [`${one}true`, `${two}false`],
          );
        },
      );

      await t.step("migrations are followed", async () => {
        await source.query(
          "alter table users modify name varchar(9) charset utf8mb4",
          "update users set name = 'ninechars'",
        );
        await becomes(sql, "select distinct name from shop.users", [
          "ninechars",
        ]);
        await source.query(
          "alter table users modify n bigint unsigned, modify active int",
          "update users set n = 1 << 40",
        );
        await becomes(sql, "select distinct name || n from shop.users", [
          `ninechars${2 ** 40}`,
        ]);
        assertEquals(await texts(sql, types), [
          made!.replace("(3), integer", "(9), numeric(20,0)"),
        ]);
      });

      await t.step(
        "a value that would be lost holds up only its table",
        async () => {
          await source.query(
            "update users set active = 2",
            `insert into ${long}2 values (7)`,
          );
          let status = "";
          await until(
            async () =>
              (status = (await router.ctl("status", "shop")).stdout).includes(
                "at the target: ",
              ),
            100,
          );
          assertStringIncludes(
            status,
            '"active" has the type boolean at the target, which cannot keep the value "2"',
          );
          await becomes(sql, `select id from shop.${short}_1d1a0f5d`, ["7"]);
          await sql.unsafe(/run at the target: (.*)/.exec(status)![1]!);
          await becomes(sql, "select active from shop.users", ["2", "2"]);
        },
      );

      await t.step(
        "names that the server refuses or cuts get others",
        async () => {
          const row = (table: string) =>
            `select to_json(t)::text from shop.${table} t`;
          await becomes(sql, row(`${short}_bf848065`), [
            `{"source_xmin":1,"${short}_bf848065":2,"${short}_1d1a0f5d":3}`,
          ]);
          await source.query(
            `alter table ${long}1 rename column xmin to ctid, rename column ${long}1 to cmin, rename column ${long}2 to b`,
            `rename table ${long}1 to boxes`,
            "update boxes set ctid = 4",
          );
          await becomes(sql, row("boxes"), [
            '{"source_ctid":4,"source_cmin":2,"b":3}',
          ]);
          await verify();
        },
      );
    },
  );
}
