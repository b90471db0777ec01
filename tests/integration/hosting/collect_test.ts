/** The option `collect` with real servers and ports: a steady flow arrives whole, and in few batches. */
import { assertEquals, assertLessOrEqual } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { collectMs } from "../../../lib/connectors/shared/source/limits.ts";
import { numbers } from "../../fixtures/drivers/open_reader.ts";
import { otlpRequest } from "../../fixtures/formats/otlp_samples.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { redisCollectNewEntriesMin } from "../../../lib/connectors/redis/trim_margin.ts";
import { paceBurstBatches } from "../../../lib/connectors/shared/source/pace.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";

/** `send` gives the source a record that contains a text. */
async function assertCollects(
  source: object,
  send: (text: string) => Promise<unknown>,
): Promise<void> {
  const batches: string[][] = [];
  await using target = Deno.serve({
    hostname: "127.0.0.1",
    port: 0,
    onListen() {},
  }, async (request) => {
    batches.push((await request.text()).match(/order-\d+/g) ?? []);
    return new Response();
  });
  await using router = await HostedRouter.start();
  await router.apply(`id: orders
enabled: true
stages:
  - { id: in, connector: ${JSON.stringify(source)} }
  - { id: out, connector: { http: { url: "http://127.0.0.1:${target.addr.port}", format: json } } }
edges: [in -> out]`);
  await until(() => send("first").then(() => true, () => false));
  await until(() => batches.length > 0);

  const texts = numbers(200).map((n) => `order-${n}`);
  const sending: Promise<unknown>[] = [];
  const startMs = performance.now();
  for (const text of texts) {
    sending.push(send(text));
    await pause(8);
  }
  await Promise.all(sending);
  await until(() => batches.flat().length >= texts.length);
  assertEquals(batches.flat().sort(), texts.sort());
  // The end of a pull from NATS also ends a rest.
  const intervals = (performance.now() - startMs) / collectMs;
  assertLessOrEqual(batches.length, 1.2 * intervals + 2 * paceBurstBatches);
}

async function post(url: string, body: object): Promise<void> {
  const answer = await fetch(url, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(body),
  });
  assertEquals(answer.status, 200, await answer.text());
}

testOrSkip(natsMissing, "a busy nats source collects by default", async () => {
  await using server = await NatsServer.start("", "2m");
  await server.use(async ({ manager, client }) => {
    await manager.streams.add({ name: "orders" });
    await assertCollects(
      { nats: { servers: [server.address], stream: "orders" } },
      (text) => client.publish("orders", JSON.stringify({ text })),
    );
  });
});

testOrSkip(
  redisMissing,
  "a busy redis source collects by default",
  async () => {
    await using server = await RedisServer.start();
    await server.use(async (redis) => {
      const add = () => redis.xadd("orders", "*", "text", "earlier");
      await Promise.all(Array.from({ length: redisCollectNewEntriesMin }, add));
      await assertCollects(
        { redis: { url: server.url, stream: "orders" } },
        (text) => redis.xadd("orders", "*", "text", text),
      );
    });
  },
);

Deno.test("a busy http source collects with collect: true", async () => {
  const listen = `127.0.0.1:${freePort()}`;
  await assertCollects(
    { http: { listen, collect: true } },
    (text) => post(`http://${listen}`, { text }),
  );
});

Deno.test("a busy otlp source collects with collect: true", async () => {
  const listen = `127.0.0.1:${freePort()}`;
  await assertCollects(
    { otlp: { listen, protocol: "http", split: true, collect: true } },
    (stringValue) =>
      post(
        `http://${listen}/v1/logs`,
        otlpRequest("Logs", { logRecords: [{ body: { stringValue } }] }),
      ),
  );
});
