/** The reader of a buffer, in a router whose room is held by stuck pipelines. */
import { assert } from "@std/assert";
import { boundsWithin } from "../../../lib/base/memory_bounds.ts";
import { readerReserve } from "../../../lib/core/flow/acks/budget.ts";
import { ownPeakOf } from "../../bench/process_usage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chainOf } from "../../fixtures/routers/chains.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  limitedTo,
  mib,
  namesOf,
  Neighbours,
  recordsOf,
} from "../../fixtures/routers/neighbours.ts";
import { NamingSink } from "../../fixtures/services/naming_sink.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";

const limitMib = 320;
const records = 3_000;

testOrSkip(
  natsMissing,
  "a buffer delivers while stuck pipelines hold the room of all sources, and the further room of readers",
  async () => {
    const metrics = `127.0.0.1:${freePort()}`;
    await using nats = await NatsServer.start();
    await using sink = await new NamingSink().start();
    await using router = await HostedRouter.start({
      http: metrics,
      env: limitedTo(limitMib),
    });
    await using neighbours = await Neighbours.connect({
      router: router.url,
      metrics,
    });
    await router.apply(JSON.stringify({
      ...JSON.parse(chainOf("shop", [{ source: "shop" }, sink.stage])),
      buffer: { jetstream: { servers: [nats.address], stream: "orders" } },
    }));
    const large = { recordBytes: 10_000, records: 1_400 };
    for (let n = 0; n < 3; n++) await neighbours.add(large);
    await neighbours.add(...Array(12).fill({ ...large, records: 100 }));
    const { bufferBytes } = boundsWithin(limitMib * mib);
    await neighbours.untilHolding(bufferBytes * (1 + readerReserve));

    const shop = await neighbours.producer("shop");
    await sink.untilDone(shop.pushAll(recordsOf("order", records, 1_000)));
    await sink.untilHas(namesOf("order", records));
    await neighbours.drain();
    const peakMib = ownPeakOf(router.process.pid) / mib;
    assert(peakMib < limitMib, `the peak is ${peakMib} MiB`);
  },
);
