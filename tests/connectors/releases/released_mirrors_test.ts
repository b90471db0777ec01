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
} from "../../fixtures/releases/watching.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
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
