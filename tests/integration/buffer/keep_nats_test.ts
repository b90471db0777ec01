/** `keep` and `offsets reset` with the buffer in NATS, on one router and on three. */
import { assertEquals, assertMatch } from "@std/assert";
import { SourceClient } from "../../../clients/source_client.ts";
import { numbers } from "../../fixtures/drivers/open_reader.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { passKeepSteps } from "../../fixtures/routers/hooked_shop.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { RewoundShop } from "../../fixtures/routers/rewound_shop.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { passingTime } from "../../fixtures/time/passing_time.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";

testOrSkip(natsMissing, "a buffer in NATS keeps settled records", async (t) => {
  await using nats = await NatsServer.start();
  await using router = await HostedRouter.start();
  const place = { servers: [nats.address], stream: "shop", partitions: 1 };
  await passKeepSteps(t, router, (more) => ({
    jetstream: { ...place, ...more },
  }));
});

testOrSkip(
  natsMissing,
  "three routers repair a sink, and one dies",
  async () => {
    await using nats = await NatsServer.start();
    await using cluster = await RouterCluster.start(3, { deno: onLoopback });
    await using source = await SourceClient.connect(cluster.urls[0], "shop");
    const jetstream = { servers: [nats.address], stream: "shop", keep: "7d" };
    await using shop = new RewoundShop({
      routers: cluster,
      source: "shop",
      buffer: { jetstream },
      send: async (texts) => {
        await source.push(texts.map((text) => ({ key: text, text })));
      },
      kill: () => cluster.nodes[2].kill(),
    });
    const all = numbers(60), later = all.slice(20), { store, alert } = shop;
    const arrive = (api, texts) =>
      until(() => texts.every((each) => api.applied.includes(each)));
    await shop.apply();
    await shop.send(...all.slice(0, 20));
    const time = await passingTime();
    await shop.send(...later);
    await arrive(alert, all);
    await shop.ctl("disable shop --drain");
    for (const api of [store, alert]) api.applied.length = 0;

    let refusals = 0;
    store.refusal = () => ++refusals && 503;
    await shop.ctl(`offsets reset shop/in --to ${time} --only store --yes`);
    assertMatch(await shop.ctl("delete shop", 1), /holds unsettled records/);
    await shop.ctl("enable shop");
    await until(() => refusals > 0);
    const shown = /\d batches.*It reaches back to 20/s;
    await until(async () => shown.test(await shop.ctl("status shop")));
    await cluster.nodes[2].kill();
    store.takeAll();
    await arrive(store, later);
    assertEquals(new Set(store.applied), new Set(later));
    assertEquals((await shop.after("100")).alert, ["100"]);

    assertMatch(await shop.ctl("gaps shop -o json"), /^\[\]/);
    Object.assign(jetstream, { drain: true });
    const file = `${cluster.folder}/shop.yaml`;
    assertMatch(
      await shop.apply({ code: 1 }),
      /holds \d+ bytes of records.*--yes/,
    );
    await shop.ctl(`apply -f ${file} --yes`);
    await until(async () => (await nats.state("shop")).messages === 0);
  },
);
