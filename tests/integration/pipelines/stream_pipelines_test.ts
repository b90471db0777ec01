/** Runs the pipeline files of the pages for NATS and Redis, and kills the router and the server. */
import { assertEquals, assertMatch } from "@std/assert";
import { numbers } from "../../fixtures/drivers/open_reader.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { pageExample } from "../recipes/page_example.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";

const orders = numbers(5_000);

testOrSkip(
  natsMissing,
  "the pipeline of nats.md copies each message once",
  async () => {
    await using server = await NatsServer.start("", "2m");
    await using router = await HostedRouter.start();
    const file = pageExample("nats", { 4222: server.port });
    assertMatch(
      (await router.tryApply(file)).stderr,
      /"orders": it does not exist/,
    );
    await server.use(async ({ manager, client }) => {
      for (const name of ["orders", "billing"]) {
        await manager.streams.add({ name, subjects: [`${name}.>`] });
      }
      await Promise.all(
        orders.map(() => client.publish("orders.paid", '{"country":"ch"}')),
      );
    });
    assertEquals(await router.apply(file), "");
    await until(async () => (await server.state("billing")).messages > 0);
    await Promise.all([router.restart(), server.kill()]);
    await until(async () =>
      /Cannot use NATS/.test((await router.ctl("status")).stdout)
    );
    await server.restart();
    await server.use(async ({ manager, client }) => {
      await client.publish("orders.paid", '{"country":"a b"}');
      await client.publish("orders.paid", '{"country":"last"}');
      await until(async () =>
        await manager.streams.getMessage("billing", {
          last_by_subj: "billing.last",
        }) !== null
      );
    });
    assertEquals((await server.state("billing")).messages, orders.length + 1);
    await until(async () =>
      /billing\.a b/.test(
        (await router.ctl("letters", "list", "-o", "json")).stdout,
      )
    );
  },
);

testOrSkip(
  redisMissing,
  "the pipeline of redis.md copies each entry once, and delete cleans up",
  async () => {
    await using server = await RedisServer.start();
    await using router = await HostedRouter.start();
    const file = pageExample("redis", { 6379: server.port });
    assertMatch(await router.apply(file), /no stream "orders"/);
    const add = (texts: readonly string[]) =>
      server.use((redis) =>
        Promise.all(
          texts.map((n) =>
            redis.xadd("orders", "*", "number", n, "total", "25")
          ),
        )
      );
    const copied = () => server.use((redis) => redis.xlen("bills"));
    await add(orders);
    await until(async () => await copied() > 0);
    await Promise.all([router.restart(), server.kill()]);
    await until(async () =>
      /ECONNREFUSED/.test((await router.ctl("status")).stdout)
    );
    await server.restart();
    await add(["last"]);
    await until(async () => await copied() > orders.length);
    assertEquals(
      await server.entries("bills"),
      [...orders, "last"].map((n) => ["order", n, "amount", "25"]),
    );
    assertEquals((await router.ctl("delete", "billing", "--force")).stderr, "");
    await server.use(async (redis) => {
      assertEquals((await redis.keys("*")).sort(), ["bills", "orders"]);
      assertEquals(await redis.xinfo("GROUPS", "orders"), []);
    });
  },
);

testOrSkip(
  natsMissing,
  "a sink keeps the records of two stages that read the same file or stream",
  async () => {
    await using server = await NatsServer.start("", "2m");
    await using router = await HostedRouter.start();
    await server.use(async ({ manager, client }) => {
      for (const name of ["in", "out"]) {
        await manager.streams.add({ name, subjects: [name] });
      }
      await client.publish("in", "message");
    });
    Deno.writeTextFileSync(`${router.folder}/in`, "line\n");
    const servers = `servers: ["${server.address}"]`;
    await router.apply(`id: twice
enabled: true
stages:
  - { id: a, connector: { file: { path: in } } }
  - { id: b, connector: { file: { path: in } } }
  - { id: c, connector: { nats: { ${servers}, stream: in } } }
  - { id: d, connector: { nats: { ${servers}, stream: in } } }
  - { id: out, connector: { nats: { ${servers}, subject: out } } }
edges: [a -> out, b -> out, c -> out, d -> out]`);
    await until(async () =>
      (await router.stage("twice", "out"))?.recordsProcessed === 4n
    );
    assertEquals((await server.state("out")).messages, 4);
  },
);
