/** A buffer with a record at a limit of its router. */
import { assertEquals } from "@std/assert";
import { SourceClient } from "../../../clients/source_client.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { pipeline } from "../hosting/large_records.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";

testOrSkip(
  natsMissing,
  "a buffer delivers an acked record that its new id makes larger than --max-message-bytes",
  async () => {
    const limit = 2_097_152;
    await using nats = await NatsServer.start("max_payload: 4MB");
    await using router = await HostedRouter.start({
      args: ["--max-message-bytes", `${limit}`],
    });
    await router.apply(
      pipeline("source: shop") +
        `buffer: { jetstream: { servers: ["${nats.address}"], stream: large, id_metadata: true } }`,
    );
    await using source = await SourceClient.connect(router.url, "shop");
    const payload = new Uint8Array(limit - 150);
    const { accepted } = await source.pushAll([{
      id: { sequenceNumber: 1n },
      payload,
    }]);
    assertEquals(accepted, 1);
    await until(() => router.logged.length > 0);
    assertEquals(router.logged, [`${payload.length}`]);
  },
);
