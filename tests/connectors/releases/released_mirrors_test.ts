/**
 * Goal: this version finishes a mirror that the third release has begun, in each target. Method: the
 * release comes from the Git history, and is killed half way through the copy. The source changes while
 * no router runs. The target's own reader must then show the source's rows.
 */
import { assert, assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  releaseMissing,
  thirdRelease,
  withVersions,
} from "../../fixtures/releases/released_source.ts";
import {
  copyStarts,
  halfWay,
  orderCount,
  ordersCopied,
  phasesHalfWay,
  shopMirror,
  shopTables,
  untilHalfWay,
} from "../../fixtures/releases/third/half_copy.ts";
import {
  copyPhases,
  said,
  untilEqual,
  untilSound,
  untilStored,
} from "../../fixtures/releases/watching.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { createEveryType, insertEveryValue } from "../mirror/all_types.ts";
import { difference, targets } from "../mirror/targets.ts";
import { kafkaMissing } from "../servers/kafka.ts";
import { openSearchMissing } from "../servers/opensearch.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { pythonMissing } from "../servers/python_server.ts";

const missing = postgresMissing ?? await releaseMissing(thirdRelease);
const targetMissing = {
  postgres: undefined,
  sqlite: undefined,
  clickhouse: pythonMissing,
  opensearch: openSearchMissing,
  kafka: kafkaMissing,
};

/** They hit a finished table, a queued one, and the orders before, in and behind the unfinished chunk. */
const changes = `
  update customers set name = 'Renamed' where id = 1;
  update customers set id = 20 where id = 2;
  delete from customers where id = 3;
  update orders set total = -total where id in (1, 1200, 1800);
  delete from orders where id in (2, 1201, 1801);
  update orders set id = 0 where id = 1802;
  insert into orders values (${orderCount + 1}, null, null);
  update products set price = null where code = 'p2';
  delete from products where code = 'p3'`;

const following = (table: string) => `public.${table} following`;

for (const [name, reason] of Object.entries(targetMissing)) {
  testOrSkip(
    missing ?? reason,
    `a copy of the third release into ${name} goes on from its last chunk`,
    () =>
      withVersions(thirdRelease, async ({ released, present }) => {
        await using source = await PostgresServer.start();
        await using target = await targets[name]!();
        const { sql } = source, env = { SOURCE_URL: source.url };
        const pipeline = shopMirror(target.connector);
        // The test's reader of Kafka cannot read all these values.
        const typed = name === "kafka" ? [] : ["every_type"];
        if (typed.length > 0) {
          await createEveryType(sql).then(() => insertEveryValue(sql));
        }
        await sql.unsafe(shopTables);
        {
          await using router = await HostedRouter.start({
            ...released,
            env: { ...env, ...halfWay },
          });
          await router.apply(pipeline);
          await untilHalfWay(
            router,
            [...phasesHalfWay, ...typed.map(following)].sort(),
          );
        }
        const { length } = await target.rows(
          { name: "orders", columns: ["id"] },
          sql,
        );
        assert(length >= ordersCopied && length < orderCount, `${length} rows`);
        await sql.unsafe(changes);
        if (typed.length > 0) await insertEveryValue(sql);

        await using router = await HostedRouter.start({ ...present, env });
        await untilEqual(
          router,
          () => copyPhases(router, "shop"),
          ["customers", ...typed, "orders", "products"].map(following),
        );
        await untilSound(router, () => difference(sql, target));
        assertEquals(copyStarts(router), [
          `public.orders from ${ordersCopied + 1}`,
          "public.products from p1",
        ]);

        // The checks of `apply` must know the tables as those of this mirror.
        await router.apply(pipeline.replace("Half way", "Edited"));
        await sql.unsafe("truncate products; delete from orders where id < 9");
        await untilSound(router, () => difference(sql, target));
        assertEquals(JSON.parse(await said(router, "gaps", "-o", "json")), []);
      }),
  );
}

testOrSkip(
  missing,
  "a mirror of the third release keeps its rules for names and partitions, and its exclusions",
  () =>
    withVersions(thirdRelease, async ({ released, present }) => {
      await using source = await PostgresServer.start();
      await using target = await targets["sqlite"]!();
      const { sql } = source;
      const shows = (
        router: HostedRouter,
        name: string,
        column: string,
        ...values: string[]
      ) =>
        untilEqual(
          router,
          () =>
            Promise.try(() => target.rows({ name, columns: [column] }, sql))
              .then((rows) => rows.toSorted(), String),
          values.map((value) => JSON.stringify([value])),
        );
      await sql.unsafe(
        `create table users (id int primary key, password text); create table notes (id int primary key);
        create table staff (id int primary key, pin text); create table guests (like staff including all);
        insert into staff values (1, 'secret'); insert into guests table staff;
        create table events (id int primary key) partition by list (id);
        create table events_1 partition of events for values in (1);
        create table events_2 partition of events for values in (2);
        insert into users values (1, 'secret'); insert into notes values (1); insert into events values (1), (2)`,
      );
      const tables = ["events", "guests", "notes", "staff", "users"];
      {
        await using router = await HostedRouter.start(released);
        const postgres = {
          url: source.url,
          tables: ["public.*"],
          existing_rows: true,
          exclude_columns: ["users.password", "*.pin"],
        };
        await router.apply(JSON.stringify({
          id: "shop",
          enabled: true,
          stages: [{ id: "read", connector: { postgres } }, {
            id: "copy",
            connector: target.connector,
          }],
          edges: ["read -> copy"],
        }));
        await untilEqual(router, () =>
          copyPhases(router, "shop"), tables.map(following));
      }
      await sql.unsafe(
        `alter table users rename password to digest; alter table staff rename pin to code;
        alter table guests add n int default 3`,
      );
      await using router = await HostedRouter.start(present);
      await sql`insert into notes values (2)`;
      await shows(router, "notes", "id", "1", "2");
      const logs = (text: string) =>
        until(() =>
          router.process.lines.some((line) =>
            line.includes(text)
          )
        );
      await logs("users is left out");
      await logs("staff is left out: it was migrated");
      await shows(router, "guests", "n", "3");
      await untilStored(router, "shop/read", '\\"details\\":\\"later');
      await sql.unsafe(
        `alter table events add n int default 7; drop table events_1; alter table notes rename to remarks`,
      );
      await shows(router, "events", "n", "7", "7");
      await shows(router, "remarks", "id", "1", "2");
      // The reader of the target takes its types from the source.
      await sql`create table notes (id int)`;
      await shows(router, "notes", "id", "1", "2");
      await logs("its rows stay at the target");
      await logs("Table copied");
      const copied = router.process.lines.filter((line) =>
        line.includes("Table copied")
      );
      assertEquals(copied.map((line) => /public\.\w+/.exec(line)![0]), [
        "public.guests",
        "public.remarks",
      ]);
    }),
);
