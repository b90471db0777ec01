/** A router of the last release would send settled records to all sinks. So `--only` waits until all are updated. */
import { assertEquals, assertMatch } from "@std/assert";
import { kafkaMissing, KafkaServer } from "../../connectors/servers/kafka.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  releaseMissing,
  withVersions,
} from "../../fixtures/releases/released_source.ts";
import { ClusterRouter } from "../../fixtures/routers/cluster_router.ts";
import { RewoundShop } from "../../fixtures/routers/rewound_shop.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";

testOrSkip(
  kafkaMissing ?? await releaseMissing(lastRelease),
  "a reset for some sinks needs all routers",
  () =>
    withVersions(lastRelease, async ({ released, present }) => {
      await using kafka = await KafkaServer.start();
      await using cluster = await RouterCluster.start(2, released);
      const [one, two] = cluster.nodes;
      await kafka.createTopic("orders", 1);
      await using shop = new RewoundShop({
        routers: cluster,
        source: { kafka: { brokers: [kafka.address], topic: "orders" } },
        send: (texts) => kafka.produce("orders", texts),
        kill: () => one.kill(),
      });
      await shop.apply();
      await shop.after("1");
      await shop.ctl("disable shop --drain");
      assertEquals(await one.stop(), 0);
      await cluster.restart([one], present);
      const reset = "offsets reset shop/in --to earliest --only store --yes";
      const refusalAt = async ({ url }) =>
        (await new ClusterRouter(cluster, [url]).ctl(...reset.split(" ")))
          .stderr;
      assertMatch(await refusalAt(one), /node 2 must be updated/);
      assertMatch(await refusalAt(two), /update/i);

      assertEquals(await two.stop(), 0);
      await cluster.restart([two], present);
      await shop.ctl(reset);
      await shop.ctl("enable shop");
      const { store, alert } = await shop.after("2");
      assertEquals([store, alert], [["1", "2"], ["2"]]);
    }),
);
