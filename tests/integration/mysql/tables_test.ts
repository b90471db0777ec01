import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import {
  mysqlSink,
  mysqlSource,
} from "../../../lib/connectors/mysql/definition.ts";
import { driver as source } from "../../../lib/connectors/mysql/source.ts";
import { driver } from "../../../lib/connectors/mysql/sink.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { rowOf, snapshotStage } from "../../fixtures/drivers/snapshot_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { Runs } from "../query/runs.ts";
import { replace } from "../replace/databases.ts";
import { mysqlDatabase } from "../replace/mysql.ts";
import { runSituations, secondRuns } from "../replace/second_runs.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";

for (const flavor of flavors) {
  testOrSkip(
    mysqlMissing(flavor),
    `${flavor}: upserts, keys and values stay exact`,
    async (t) => {
      await using server = await MySqlServer.start(flavor);
      const { url } = server;
      await t.step("a query is reset to a time, or to its day", async () => {
        await server.query("create table visits (id int, at datetime(3))");
        await server.query(
          "insert into visits values (1, '2020-01-30'), (2, '2020-01-31 08:00:00.4'), (3, '2020-01-31 08:00:00.5'), (4, '2020-02-01')",
        );
        const place = { connector: "mysql", options: { url } };
        const query = "select id, at, date(at) as day from visits";
        for (
          const [cursor, ids] of Object.entries({ at: [3, 4], day: [2, 3, 4] })
        ) {
          await using runs = new Runs(place, { query, cursor, key: ["id"] });
          await runs.resetTo("2020-01-31T08:00:00.5Z");
          assertEquals(await runs.ids(), ids);
        }
        await server.query("drop table visits");
      });
      await runSituations(t, mysqlDatabase(server), secondRuns);
      const sinkOf = (options: object) =>
        openSink(
          driver,
          optionsOf(mysqlSink, { url, on_conflict: "update", ...options }),
        );
      await server.query(
        "create table users (id int primary key, mail varchar(4) not null unique, v int, n tinyint, at datetime)",
      );
      await using users = await sinkOf({
        table: "users",
        version: "v",
        tombstones: "delete",
      });
      const results = await users.write([
        '{"id":1,"mail":"a","v":2,"n":1,"at":"2026-01-01T01:00:00+02:00"}',
        '{"id":2,"mail":"a","v":3,"n":2}',
        '{"id":1,"mail":"old","v":1}',
        '{"id":1,"v":3,"n":7}',
        '{"id":3,"mail":"c","v":1,"n":999}',
        '{"id":3,"mail":"c","v":1,"n":1.5}',
        '{"id":3,"mail":"c     ","v":1}',
        '{"id":3,"mail":"cccc\\n","v":1}',
        '{"id":4,"mail":"d","v":1}',
        { key: bytesOf("4"), metadata: { "kafka.tombstone": "true" } },
      ]);
      assertMatch(
        results.join("\n"),
        /^ok\n.*second unique key\nok\nok\n.*Out of range.*\n.*an integer.*\n.*spaces.*\n.*spaces.*\nok\nok$/,
      );
      assertEquals(
        await server.client("select * from users"),
        "1\ta\t3\t7\t2025-12-31 23:00:00\n",
      );

      await using made = await sinkOf({
        table: "made",
        create: true,
        key: ["id"],
      });
      await made.write(
        ["a", "A", "á", "a ", "a"].map((id) => JSON.stringify({ id, n: 1 })),
      );
      assertEquals(await server.count("made"), 4);

      await using clocks = await sinkOf({
        table: "clocks",
        create: true,
        key: ["at"],
        keep_types: false,
      });
      const times = ["09:05:00.000", "23:59:59.120", "noon"];
      for (const batch of [times.slice(0, 1), times.slice(1)]) {
        await clocks.write(batch.map((at) => JSON.stringify({ at })));
      }
      assertEquals(
        await server.client("select at from clocks order by at"),
        `${times.join("\n")}\n`,
      );

      const options = optionsOf(mysqlSink, {
        url,
        table: "made",
        create: true,
        replace: true,
      });
      await driver.check!(options, stageOf());
      const writer = await driver.open(options, stageOf());
      await using replacing = await openSink({ open: () => writer }, options);
      await replacing.write(['{"id":"z","n":5,"more":true}']);
      assertEquals(await server.count("made"), 4);
      await server.query(
        "create table child as select id from made",
        "alter table child add foreign key (id) references made (id) on delete cascade",
      );
      assertEquals(await writer.swap!([await writer.draft!(1)]), true);
      assertEquals(await server.count("child"), 4);
      assertEquals(await server.client("select * from made"), "z\t5\t1\n");

      await server.query(
        "create user clerk identified by 'ink'",
        "grant all on shop.* to clerk",
      );
      const asClerk = (row: object) =>
        replace(
          mysqlDatabase(server),
          { kinds: [row] },
          {
            url: url.replace("admin:dolphin", "clerk:ink"),
            create: true,
            key: ["id"],
          },
        );
      await asClerk({ id: 1, v: 2 });
      await server.query(
        "create database hidden",
        "create table hidden.child (id bigint, foreign key (id) references shop.kinds (id))",
      );
      await assertRejects(
        () => asClerk({ id: 1, v: "x" }),
        Error,
        "foreign key",
      );
      await server.query("insert into hidden.child values (1)");
      assertEquals(await server.client("select v from kinds"), "2\n");
      assertEquals(await server.client("show tables like '%_old'"), "");

      await server.query(
        "create table sales (user int, foreign key (user) references users (id))",
        "create table notes (n int)",
      );
      const swapSales = async (user: number) => {
        const given = { url, table: "{{metadata.table}}", replace: true };
        const options = optionsOf(mysqlSink, given);
        const writer = await driver.open(
          options,
          snapshotStage(["sales", "notes"]),
        );
        await using sink = await openSink({ open: () => writer }, options);
        await sink.write([user, null].map((user) => rowOf("sales", { user })));
        await writer.swap!((await writer.draft!(2)).parts!);
      };
      await swapSales(1);
      await assertRejects(() => swapSales(99), Error, "`users` lacks");
      assertEquals(await server.client("select max(user) from sales"), "1\n");

      await server.query(
        "alter table users add f float default 1.2345678, add u bigint unsigned default 18446744073709551615",
      );
      const query = {
        url,
        query: "select * from users",
        cursor: "at",
        key: ["id"],
      };
      await source.check!(optionsOf(mysqlSource, query), stageOf());
      await using reading = new Reading(
        await source.open(optionsOf(mysqlSource, query), stageOf()) as Reader,
      );
      assertEquals(
        textOf((await reading.take(1))[0]!.payload),
        '{"id":1,"mail":"a","v":3,"n":7,"at":"2025-12-31T23:00:00","f":1.2345678,"u":18446744073709551615}',
      );
    },
  );
}
