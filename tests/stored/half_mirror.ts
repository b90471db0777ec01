/**
 * Goal: this version finishes a mirror that a release has begun. Method: the release comes from the Git
 * history, and is killed half way through the copy. The source changes while no router runs. The target's
 * own reader must then show the source's rows.
 */
import { assert, assertEquals } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  copyStarts,
  halfWay,
  orderCount,
  ordersCopied,
  phasesHalfWay,
  shopMirror,
  untilHalfWay,
} from "../fixtures/releases/half_copy.ts";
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
import { targets } from "../integration/mirror/targets.ts";
import { kafkaMissing } from "../fixtures/servers/kafka.ts";
import { openSearchMissing } from "../fixtures/servers/opensearch.ts";
import { postgresMissing } from "../fixtures/servers/postgres.ts";
import { pythonMissing } from "../fixtures/servers/python_server.ts";
import { type ShopKind, shopMissing, startShop } from "./shops.ts";

const targetMissing: Record<string, string | undefined> = {
  postgres: postgresMissing,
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

/** `isGrouped` is true for a release that copies small tables together, and so has finished the products. */
export async function testHalfMirror(
  release: string,
  kind: ShopKind,
  targetName: string,
  { isGrouped = false } = {},
): Promise<void> {
  testOrSkip(
    shopMissing(kind) ?? targetMissing[targetName] ??
      await releaseMissing(release),
    `a copy of ${release} from ${kind} into ${targetName} goes on from its last chunk`,
    () =>
      withVersions(release, async ({ released, present }) => {
        await using shop = await startShop(kind);
        await using target = await targets[targetName]!();
        const { schema, connector, url } = shop, env = { SOURCE_URL: url };
        const pipeline = shopMirror(target.connector, connector, {
          tables: [`${schema}.*`],
        });
        const following = (table: string) => `${schema}.${table} following`;
        // The test's reader of Kafka cannot read all these values.
        const typed = targetName === "kafka" ? [] : ["every_type"];
        if (typed.length > 0) {
          await shop.createEveryType().then(shop.insertEveryValue);
        }
        await shop.run(shop.tables);
        {
          await using router = await HostedRouter.start({
            ...released,
            env: { ...env, ...halfWay },
          });
          await router.apply(pipeline);
          const phases = phasesHalfWay.map((it) =>
            it.replace("public", schema).replace(
              "queued",
              isGrouped ? "following" : "queued",
            )
          );
          await untilHalfWay(
            router,
            [...phases, ...typed.map(following)].sort(),
          );
        }
        const { length } = await target.texts({
          schema,
          name: "orders",
          columns: ["id"],
        });
        assert(length >= ordersCopied && length < orderCount, `${length} rows`);
        await shop.run(changes);
        if (typed.length > 0) await shop.insertEveryValue();

        await using router = await HostedRouter.start({ ...present, env });
        await untilEqual(
          router,
          () => copyPhases(router, "shop"),
          ["customers", ...typed, "orders", "products"].map(following),
        );
        await untilSound(router, () => shop.difference(target));
        assertEquals(copyStarts(router), [
          `${schema}.orders from ${ordersCopied + 1}`,
          ...isGrouped ? [] : [`${schema}.products from p1`],
        ]);

        // The checks of `apply` must know the tables as those of this mirror.
        await router.apply(pipeline.replace("Half way", "Edited"));
        await shop.run("truncate products; delete from orders where id < 9");
        await untilSound(router, () => shop.difference(target));
        assertEquals(JSON.parse(await said(router, "gaps", "-o", "json")), []);
      }),
  );
}
