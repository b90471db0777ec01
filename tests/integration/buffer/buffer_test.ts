/** The durable buffer in a real router. Redis is the sink, because it can be stopped and drops repeats. */
import { assertEquals, assertMatch } from "@std/assert";
import { SourceClient } from "../../../clients/source_client.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { numbers } from "../../fixtures/drivers/open_reader.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  advisedCommand,
  pickySink,
} from "../../fixtures/routers/picky_sink.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";

interface World {
  readonly nats: NatsServer;
  readonly redis: RedisServer;
  readonly router: HostedRouter;
  /** A pipeline file with more options of the buffer, and other edges and stages. */
  readonly file: (
    options?: string,
    edges?: string,
    ...stages: string[]
  ) => string;
  /** Resolves when all records are acked. */
  readonly push: (texts: readonly string[]) => Promise<void>;
  /** Waits for this number of records at the sink, and returns their payloads. */
  readonly stored: (count: number) => Promise<string[]>;
  /** Waits until a command of `ctl` prints this. */
  readonly shown: (pattern: RegExp, ...args: string[]) => Promise<void>;
}

function test(
  name: string,
  body: (world: World) => Promise<void>,
): void {
  testOrSkip(natsMissing ?? redisMissing, name, async () => {
    await using nats = await NatsServer.start();
    await using redis = await RedisServer.start();
    await using router = await HostedRouter.start();
    let sequence = 0n;
    await body({
      nats,
      redis,
      router,
      file: (options = "", edges = "shop -> out", ...stages) => `id: orders
enabled: true
buffer: { jetstream: { servers: ["${nats.address}"], stream: orders, ${options} } }
stages:
  - { id: shop, source: shop }
  - { id: out, connector: { redis: { url: "${redis.url}", stream: out } } }
${stages.map((stage) => `  - ${stage}\n`).join("")}edges: [${edges}]
`,
      push: async (texts) => {
        await using source = await SourceClient.connect(router.url, "shop");
        const { accepted } = await source.pushAll(
          texts.map((text) => ({
            id: { sequenceNumber: ++sequence },
            payload: bytesOf(text),
          })),
        );
        assertEquals(accepted, texts.length);
      },
      stored: async (count) => {
        await redis.use((client) =>
          until(async () => await client.xlen("out") >= count)
        );
        return (await redis.entries("out")).map(([, payload]) => payload!);
      },
      shown: (pattern, ...args) =>
        until(async () => pattern.test((await router.ctl(...args)).stdout)),
    });
  });
}

test("a record that blocks behind a buffer is set aside, and replayed", async ({ router, file, push }) => {
  await using sink = await pickySink(2);
  const picky = `{ id: out, sink: { url: "${sink.url}" } }`;
  await router.apply(file().replace(/{ id: out, .*/, picky));
  await push(["1", "2", "3"]);
  const command = await advisedCommand((...it) => router.ctl(...it), "orders");
  assertEquals((await router.ctl(...command)).code, 0);
  await until(() => sink.stored.length === 2);
  sink.bad.clear();
  await router.ctl("letters", "replay", "--all");
  assertEquals(sink.stored, [1, 3, 2]);
});

test("a buffer acks while the sink is down, and changes its layout only when drained", async ({ nats, redis, router, file, push, stored, shown }) => {
  assertMatch(await router.apply(file()), /sync_interval: always/);
  await redis.kill();
  await push(["a", "b"]);
  assertMatch(
    (await router.ctl("trace", "shop", "1")).stdout,
    /settled +orders +the durable buffer/,
  );
  await router.restart();
  await until(() =>
    router.process.lines.some((line) =>
      /WARN.*sync_interval: always/.test(line)
    )
  );
  const next = file("partitions: 3");
  assertMatch(
    (await router.tryApply(next)).stderr,
    /pipeline.yaml:3: buffer .*"drain: true"/,
  );
  await router.apply(file("drain: true"));
  const waiting = push(["c"]);
  await shown(/shop\.to-buffer.*"drain" is set/, "status");
  assertMatch(
    (await router.tryApply(next)).stderr,
    /holds \d+ bytes of records/,
  );
  await redis.restart();
  await until(async () => (await nats.state("orders")).messages === 0);
  await router.apply(next);
  await waiting;
  assertEquals(await stored(3), ["a", "b", "c"]);
});

test("delete needs force for a buffer with records, and removes or names the stream", async ({ nats, redis, router, file, push }) => {
  await router.apply(file());
  await redis.kill();
  await push(["a"]);
  await router.ctl("disable", "orders");
  await router.restart();
  await redis.restart();
  assertMatch(
    (await router.ctl("delete", "orders")).stderr,
    /holds \d+ bytes of records.*force/,
  );
  assertEquals((await router.ctl("delete", "orders", "--force")).stderr, "");
  assertEquals(await nats.streams(), []);

  await router.apply(file());
  await nats.kill();
  assertMatch(
    (await router.ctl("delete", "orders", "--force")).stderr,
    /Cannot remove stream "orders"/,
  );
});

test(
  "a full buffer makes sources wait until the sink is back, and keeps their order",
  async ({ redis, router, file, push, stored, shown }) => {
    await router.apply(file("max_bytes: 2097152"));
    await redis.kill();
    const texts = numbers(2_000).map((n) => n.padEnd(4_000));
    const pushing = push(texts);
    await shown(/shop\.to-buffer.*buffer is full/, "status");
    await shown(/The buffer of orders holds .* of 2\.0 MiB/, "status");
    await redis.restart();
    await pushing;
    assertEquals(await stored(texts.length), texts);
  },
);

test("a buffer loses no replayed dead letter, and no record of two paths to one sink", async ({ router, file, push, stored, shown }) => {
  const stage = (id: string, body: string) =>
    `{ id: ${id}, function: "export default (record) => ${body}" }`;
  await router.apply(
    file(
      "id_metadata: true",
      "shop -> a -> out",
      stage("a", "{ throw new Error('not yet') }"),
    ),
  );
  await push(["1", "x".repeat(1_100_000)]);
  await shown(/not yet/, "letters", "list", "-o", "json");
  await shown(/max_payload/, "letters", "list", "-o", "json");
  const marking = (id: string) =>
    stage(
      id,
      `({ ...record, text: '${id} ' + record.metadata['conveyor.source_id'] + record.text })`,
    );
  await router.apply(
    file(
      "id_metadata: true",
      "shop -> a -> out, shop -> b -> out",
      marking("a"),
      marking("b"),
    ),
  );
  const replay = ["letters", "replay", "--stage", "a", "--from-source"];
  assertMatch((await router.ctl(...replay)).stdout, /1 settled/);
  await push(["2"]);
  assertEquals((await stored(4)).sort(), [
    "a shop1",
    "a shop2",
    "b shop1",
    "b shop2",
  ]);
});
