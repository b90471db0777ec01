/** `offsets reset --only` for a `kafka` source, on one router and on three. */
import { assertEquals, assertMatch } from "@std/assert";
import { CheckpointClient } from "../../../clients/checkpoint_client.ts";
import { numbers } from "../../fixtures/drivers/open_reader.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { RewoundShop } from "../../fixtures/routers/rewound_shop.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";

testOrSkip(kafkaMissing, "a reset of a topic for some sinks", async (t) => {
  await using kafka = await KafkaServer.start();
  const brokers = [kafka.address];

  await t.step("on one router", async (t) => {
    await using router = await HostedRouter.start();
    await kafka.createTopic("orders", 1);
    await using shop = new RewoundShop({
      routers: router,
      source: { kafka: { brokers, topic: "orders" } },
      send: (texts) => kafka.produce("orders", texts),
      kill: () => router.restart(),
    });
    await shop.passAll(t);
  });

  await t.step("a buffer is added only after the reset", async () => {
    await using router = await HostedRouter.start();
    await kafka.createTopic("prices", 1);
    await using shop = new RewoundShop({
      routers: router,
      source: { kafka: { brokers, topic: "prices" } },
      send: (texts) => kafka.produce("prices", texts),
      kill: () => router.restart(),
    });
    await shop.apply();
    await shop.after("1", "2");
    await shop.ctl("disable shop --drain");
    await shop.ctl("offsets reset shop/in --to earliest --only store --yes");
    assertMatch(
      await shop.apply({ buffer: "disk", code: 1 }),
      /buffer must not be added while .* records for "store"/,
    );
    await shop.ctl("enable shop");
    await until(async () => !/store/.test(await shop.ctl("offsets shop/in")));
    await shop.apply({ buffer: "disk" });
    const { store, alert } = await shop.after("3");
    assertEquals([store, alert], [["1", "2", "3"], ["3"]]);
  });

  await t.step("on three routers, with several topics", async () => {
    const options = { deno: onLoopback };
    await using cluster = await RouterCluster.start(3, options);
    await kafka.createTopic("sales-a", 6);
    await kafka.createTopic("sales-b", 3);
    await using shop = new RewoundShop({
      routers: cluster,
      source: { kafka: { brokers, topics: ["sales-*"] } },
      send: (texts) => kafka.produce("sales-a", texts),
      kill: () => cluster.restart(cluster.nodes, options),
    });
    const all = numbers(60), { store, alert } = shop;
    await kafka.produce("sales-a", all.slice(0, 40));
    await kafka.produce("sales-b", all.slice(40));
    await shop.apply();
    await until(() => all.every((each) => alert.applied.includes(each)));
    await shop.ctl("disable shop --drain");
    await shop.ctl("enable shop");
    for (const api of [store, alert]) api.applied.length = 0;

    let refusals = 0;
    store.refusal = () => ++refusals && 503;
    await using client = await CheckpointClient.connect(cluster.urls[0]);
    const reset = await client.resetToStart("shop/in", { only: ["store"] });
    assertEquals(reset.partitions.length, 6);
    assertMatch(reset.warnings.join(), /"store" sends the same idempotency/);
    await until(() => refusals > 0);
    await cluster.nodes[2].kill();
    store.takeAll();
    await until(() => new Set(store.applied).size === all.length);
    assertEquals((await shop.after("100")).alert, ["100"]);
  });
});
