/** The options that make a copy of MySQL or MariaDB in PostgreSQL fit an application. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { requireZone } from "../../../lib/connectors/postgres/mirror/fitting_check.ts";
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

const fitting = {
  lower_case: true,
  tinyint1: "boolean",
  unsigned_bigint: "bigint",
  time_zone: "Europe/Berlin",
};
const instant = "timestamp with time zone";

for (const flavor of flavors) {
  testOrSkip(
    mysqlMissing(flavor) ?? postgresMissing,
    `a copy of ${flavor} fits an application`,
    async (t) => {
      await using source = await MySqlServer.start(flavor);
      await using target = await PostgresServer.start();
      await using router = await EmbeddedRouter.start();
      const { sql } = target;
      const mysql = { url: source.url, tables: ["*"], existing_rows: true };
      const apply = (options: object, read: object = { mysql }) => {
        const postgres = { url: target.url, mirror: true, ...options };
        return router.apply(JSON.stringify({
          id: "shop",
          enabled: true,
          stages: [
            { id: "read", connector: read },
            { id: "copy", connector: { postgres } },
          ],
          edges: ["read -> copy"],
        }));
      };
      const verify = async (code = 0, ...flags: string[]): Promise<string> => {
        const ended = await router.ctl("verify", "shop", ...flags);
        assertEquals(ended.code, code, ended.stdout + ended.stderr);
        return ended.stdout + ended.stderr;
      };
      const statusWith = async (words: string): Promise<string> => {
        let status = "";
        await until(async () => {
          status = (await router.ctl("status", "shop")).stdout;
          return status.includes(words);
        }, 100);
        return status;
      };
      const columnsOf = (
        table: string,
      ) => `select attname || ' ' || format_type(atttypid, atttypmod) from pg_attribute
        where attrelid = to_regclass('shop.${table}') and attnum > 0 order by attnum`;
      const inUtc = (column: string, table: string) =>
        `select (${column} at time zone 'UTC')::text from shop.${table} order by 1`;
      await source.query(
        `create table Users (ID bigint unsigned auto_increment primary key, IsActive tinyint(1),
          Level tinyint, SeenAt datetime(6), XMin int)`,
        "insert into Users values (1, 1, 5, '2026-07-01 12:00:00.5', 1), (2, 0, 2, null, null)",
        `create table Orders (ID int unsigned primary key, UserID bigint unsigned, Day date,
          foreign key (UserID) references Users (ID) on delete cascade on update cascade)`,
        "insert into Orders values (1, 1, '2026-07-01'), (2, 2, null)",
        "create table Visits (At datetime primary key, Stamp timestamp null)",
        `insert into Visits values ('2026-03-29 03:30:00', from_unixtime(86400)), ('2026-10-25 02:30:00', null)`,
      );
      await sql.unsafe(
        "create schema shop; create table shop.visits (at timestamptz primary key, stamp timestamptz(0))",
      );

      await t.step("apply refuses what cannot work", async () => {
        const refuses = (words: string, ...given: Parameters<typeof apply>) =>
          assertRejects(() => apply(...given), Error, words);
        for (const time_zone of ["CET", "+02:00", "Europe/Bonn"]) {
          await refuses('a zone such as "Europe/Berlin"', { time_zone });
        }
        await assertRejects(
          () => requireZone(sql, { time_zone: "Europe/Bonn" }),
          Error,
          "pg_timezone_names",
        );
        await refuses('"lower_case", which needs mirror', {
          ...{ mirror: false, table: "a", lower_case: true },
        });
        await refuses('only a mirror of a "mysql" source', fitting, {
          postgres: { ...mysql, url: target.url },
        });
        await source.query("create table USERS (id int primary key)");
        await refuses('both have the target "shop"."users"', fitting);
        await source.query("drop table USERS");
      });

      await t.step("a copy has the names, types and instants", async () => {
        await apply(fitting);
        await verify();
        assertEquals(await texts(sql, columnsOf("users")), [
          "id bigint",
          "isactive boolean",
          "level smallint",
          `seenat ${instant}`,
          "source_xmin integer",
        ]);
        assertEquals(
          await texts(sql, inUtc("seenat", "users where isactive")),
          ["2026-07-01 10:00:00.5"],
        );
        assertEquals(await texts(sql, inUtc("at", "visits")), [
          "2026-03-29 01:30:00",
          "2026-10-25 01:30:00",
        ]);
        assertEquals(
          await texts(sql, inUtc("stamp", "visits where stamp is not null")),
          ["1970-01-02 00:00:00"],
        );
      });

      await t.step("changes and cascades find their rows", async () => {
        await source.query(
          "update Visits set At = '2026-10-25 02:45:00' where Stamp is null",
          "update Users set ID = 7, SeenAt = '2026-01-01 12:00:00' where ID = 1",
          "delete from Users where ID = 2",
        );
        await becomes(sql, "select userid from shop.orders", ["7"]);
        await becomes(sql, inUtc("seenat", "users"), ["2026-01-01 11:00:00"]);
        await becomes(sql, inUtc("at", "visits"), [
          "2026-03-29 01:30:00",
          "2026-10-25 01:45:00",
        ]);
      });

      await t.step("verify finds and repairs wrong instants", async () => {
        // The first row has the local time of a right one.
        await sql.unsafe(
          `insert into shop.visits values ('2026-10-25 00:45:00Z'), ('2026-06-01 00:00:00Z');
          update shop.users set seenat = '2026-01-01 12:00:00Z'`,
        );
        const report = await verify(1);
        for (const it of [/seenat/i, /00:45:00/, /06-01.02:00:00/]) {
          assertMatch(report, it);
        }
        await verify(0, "--repair");
        await becomes(sql, inUtc("seenat", "users"), ["2026-01-01 11:00:00"]);
        await becomes(sql, "select count(*) from shop.visits", ["2"]);
      });

      await t.step("migrations keep to the options", async () => {
        await source.query(
          "alter table Orders add IsPaid bool not null default true, add PaidAt datetime, add N tinyint",
          "update Orders set PaidAt = '2026-07-02 12:00:00'",
          "alter table Orders rename column IsPaid to WasPaid",
          "alter table Orders modify ID bigint unsigned, modify Day datetime",
          "rename table Orders to Sales",
          "insert into Sales (ID, WasPaid) values (5, 0)",
        );
        await becomes(sql, "select waspaid::text from shop.sales order by id", [
          "true",
          "false",
        ]);
        await verify();
        assertEquals(await texts(sql, columnsOf("sales")), [
          "id bigint",
          "userid bigint",
          `day ${instant}`,
          "waspaid boolean",
          `paidat ${instant}`,
          "n smallint",
        ]);
        await becomes(sql, inUtc("day", "sales where id = 1"), [
          "2026-06-30 22:00:00",
        ]);
      });

      await t.step(
        "a value that would change makes its table wait",
        async () => {
          const misfits = [
            ["update Sales set WasPaid = 2", 'keep the value "2"'],
            ["insert into Users (ID) values (1 << 63)", `value "${2n ** 63n}"`],
            [
              "insert into Visits (At) values ('2026-03-29 02:30:00')",
              "The clocks of Europe/Berlin skip that time",
            ],
          ] as const;
          for (const [statement] of misfits) await source.query(statement);
          for (const [, words] of misfits) await statusWith(words);
          await becomes(sql, "select count(*) from shop.sales where waspaid", [
            "1",
          ]);
          await becomes(
            sql,
            "select count(*) from shop.visits where stamp is not null",
            ["1"],
          );
          const { stdout } = await router.ctl("status", "shop");
          for (const [, way] of stdout.matchAll(/run at the target: (.*)/g)) {
            await sql.unsafe(way!);
          }
          await becomes(sql, "select waspaid::text from shop.sales", [
            "2",
            "2",
          ]);
          await becomes(sql, "select max(id) from shop.users", [
            `${2n ** 63n}`,
          ]);
          await becomes(sql, "select at::text from shop.visits order by 1", [
            "2026-03-29 02:30:00",
            "2026-03-29 03:30:00",
            "2026-10-25 02:45:00",
          ]);
          await verify();
        },
      );

      await t.step("a rename takes no other table's copy", async () => {
        await source.query("rename table Visits to USERS");
        await statusWith('keeps the copy of "shop"."Users"');
        await becomes(sql, "select min(id) from shop.users", ["7"]);
        await source.query("drop table USERS");
      });

      await t.step(
        "an edit is refused, with a way to start again",
        async () => {
          const edited = { ...fitting, time_zone: "UTC" };
          await assertRejects(() => apply({}), Error, "cannot go on with {}");
          const { message } = await assertRejects(
            () => apply(edited),
            Error,
            "time_zone: Europe/Berlin}",
          );
          assertEquals((await router.ctl("delete", "shop", "--force")).code, 0);
          await sql.unsafe("drop schema shop cascade");
          await sql.unsafe(/delete from .*'/.exec(message)![0]);
          await source.query(
            "delete from Users where ID > 7",
            "update Sales set WasPaid = 1",
          );
          await apply(edited);
          await verify();
          await becomes(sql, inUtc("seenat", "users where id = 7"), [
            "2026-01-01 12:00:00",
          ]);
        },
      );
    },
  );
}
