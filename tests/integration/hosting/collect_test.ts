/** The option `collect` with real servers and ports: a steady flow arrives whole, and in few batches. */
import { assertEquals } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { collectMessagesMs } from "../../../lib/connectors/shared/source/limits.ts";
import { collectRequestsMs } from "../../../lib/router/hosting/worker/deliveries.ts";
import { otlpRequest } from "../../fixtures/formats/otlp_samples.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { redisCollectNewEntriesMin } from "../../../lib/connectors/redis/trim_margin.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";

/**
 * `send` gives the source a record that contains a text. A source rests only while the rate stays even, so the flow
 * goes on until 200 records in a row have come in few batches.
 */
async function assertCollects(
  source: object,
  intervalMs: number,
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

  const texts: string[] = [];
  const sending: Promise<unknown>[] = [];
  const comesInFewBatches = async (): Promise<boolean> => {
    const before = batches.length;
    const startMs = performance.now();
    for (let n = 0; n < 200; n++) {
      texts.push(`order-${texts.length}`);
      sending.push(send(texts.at(-1)!));
      await pause(8);
    }
    // The end of a pull from NATS also ends a rest.
    const intervals = (performance.now() - startMs) / intervalMs;
    const found = batches.slice(before);
    return found.flat().length >= 180 && found.length <= 1.2 * intervals + 4;
  };
  // After a stall of this sender, a log does not rest for 10 s.
  await until(comesInFewBatches, { pollMs: 0, stallMs: 240_000 });
  await Promise.all(sending);
  await until(() => batches.flat().length >= texts.length);
  assertEquals(batches.flat().sort(), texts.sort());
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
      collectMessagesMs,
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
        collectMessagesMs,
        (text) => redis.xadd("orders", "*", "text", text),
      );
    });
  },
);

Deno.test("a busy http source collects by default", async () => {
  const listen = `127.0.0.1:${freePort()}`;
  await assertCollects(
    { http: { listen } },
    collectRequestsMs,
    (text) => post(`http://${listen}`, { text }),
  );
});

Deno.test("a busy otlp source collects by default", async () => {
  const listen = `127.0.0.1:${freePort()}`;
  await assertCollects(
    { otlp: { listen, protocol: "http", split: true } },
    collectRequestsMs,
    (stringValue) =>
      post(
        `http://${listen}/v1/logs`,
        otlpRequest("Logs", { logRecords: [{ body: { stringValue } }] }),
      ),
  );
});
