/**
 * `redis` on a real cluster. Records go through a sink into a stream and through a source out of it,
 * while the slot moves and while its node dies. With `-- long`, the nodes elect a replica by themselves.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { Code } from "../../../lib/base/errors.ts";
import { driver as sinkDriver } from "../../../lib/connectors/redis/sink.ts";
import { driver as sourceDriver } from "../../../lib/connectors/redis/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import { Trial } from "../../contract/acceptance/trial.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  Reading,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { redisMissing } from "../../fixtures/servers/redis.ts";
import {
  type ClusterNode,
  command,
  RedisCluster,
} from "../../fixtures/servers/redis_cluster.ts";
import { sinkOptions, sourceOptions, test } from "./trial.ts";

const isLong = Deno.args.includes("long");

/** Lets a replica take over at once. The nodes of the long form do it by themselves. */
async function promote(replica: ClusterNode): Promise<void> {
  if (!isLong) await command(replica, "FAILOVER", "TAKEOVER");
}

testOrSkip(redisMissing, "redis on a cluster", async (t) => {
  await using cluster = await RedisCluster.start(
    ...isLong ? ["cluster-node-timeout 3000"] : [],
  );
  const stream = "orders";
  const home = await cluster.ownerOf(stream);
  const [away, third] = cluster.nodes.filter((node) => node !== home) as [
    ClusterNode,
    ClusterNode,
  ];

  await t.step(
    "the sink keeps its keys in the slot of the stream, also while the slot moves",
    async () => {
      for (
        const [stream, start] of [
          ["a", "{a}"],
          ["{b}c", "{b}c"],
          ["d{", "{d{}"],
        ] as const
      ) {
        const options = sinkOptions(away, { stream });
        const hasKeys = () =>
          cluster.use(
            stream,
            (redis) => redis.exists(`${start}:conveyor:test/stage`),
          );
        assertEquals(await sinkDriver.check!(options, stageOf()), []);
        await using sink = await openSink(sinkDriver, options);
        assertEquals(
          [await sink.write(["x"]), await sink.write(["x"])],
          [["ok"], ["ok"]],
        );
        assertEquals(
          await cluster.use(stream, (redis) => redis.xlen(stream)),
          1,
        );
        assertEquals(await hasKeys(), 1);
        if (stream === "a") {
          const owner = await cluster.ownerOf(stream);
          const other = owner === away ? third : away;
          await cluster.move(stream, owner, other, async (step) => {
            // One key has moved and one has not.
            if (step === "a key") {
              await rejection(sink.write(["x"]), Code.Unavailable);
            } else assertEquals(await sink.write(["x"]), ["ok"]);
          });
          assertEquals(await other.entries(stream), [["payload", "x"]]);
        }
        await sinkDriver.remove!(options, stageOf());
        assertEquals(await hasKeys(), 0);
      }
      const check = sinkDriver.check!(
        sinkOptions(away, { stream: "e}" }),
        stageOf(),
      );
      assertMatch(
        (await rejection(check, Code.FailedPrecondition)).message,
        /needs a hash tag/,
      );
    },
  );

  await t.step(
    "apply names a node that the operator has not allowed",
    async () => {
      await using router = await HostedRouter.start({
        args: [`--connector-hosts=${away.address}`],
      });
      await using admin = await AdminClient.connect(router.url);
      await using trial = new Trial("redis", "sink", router, admin);
      assertMatch(
        await trial.apply({ url: away.url, stream }).then(String, String),
        RegExp(`${home.address}: .* add it to --connector-hosts`),
      );
    },
  );

  await t.step(
    "apply refuses a loop through two nodes",
    async () => {
      await using router = await HostedRouter.start();
      const pipeline = (written: string, more = "") => `id: loop
stages:
  - { id: in, connector: { redis: { url: "${home.url}", stream: a } }, ${more} }
  - { id: out, connector: { redis: { url: "redis://localhost:${away.port}", stream: ${written} } } }
edges: [in -> out]`;
      const { code, stderr } = await router.tryApply(pipeline("a"));
      assertMatch(
        `${code} ${stderr}`,
        /^[^0].*node of the same Redis Cluster/s,
      );
      await router.apply(pipeline("b"));
      await router.apply(pipeline(
        "a",
        "routing_rules: [{ name: again, condition: { record_type: retry }, target_stages: [out] }]",
      ));
      const other = sinkOptions(away, {
        url: "redis://127.0.0.1:1",
        stream: "a",
      });
      const options = sourceOptions(home, { stream: "a" });
      assertEquals(
        await sourceDriver.check!(options, stageOf(), undefined, [other]),
        [],
      );
    },
  );

  const replica = await cluster.addReplica(home);

  await t.step(
    "the sink waits for the replica, also with a login that may not run CLUSTER",
    async () => {
      const allow = (...rules: string[]) =>
        Promise.all(
          cluster.nodes.map((node) =>
            node.use((redis) => redis.call("ACL", "SETUSER", "ada", ...rules))
          ),
        );
      await allow("on", ">pw", "~{orders}*", "+@all", "-cluster");
      const options = sinkOptions(away, {
        stream: "{orders}2",
        username: "ada",
        password: "pw",
      });
      await using sink = await openSink(sinkDriver, options);
      await allow("-wait");
      assertMatch(
        (await rejection(sink.write(["x"]), Code.FailedPrecondition)).message,
        /'wait'/,
      );
      await allow("-info");
      assertMatch(
        `${await sinkDriver.check!(options, stageOf())}`,
        /waits for no replica/,
      );
      await home.use((redis) =>
        redis.del("{orders}2", "{orders}2:conveyor:test/stage")
      );
    },
  );

  await t.step(
    "each record arrives once, through moves of the slot and the death of its node",
    async () => {
      await using router = await HostedRouter.start();
      await using admin = await AdminClient.connect(router.url);
      await using writer = new Trial("redis", "sink", router, admin);
      await using reader = new Trial("redis", "source", router, admin);
      const sent: string[] = [];
      const send = (): Promise<void> =>
        writer.push(Array.from({ length: 100 }, () => {
          const row = `${sent.length}`;
          sent.push(row);
          return { payload: bytesOf(row) };
        }));
      const arrives = (row: number): Promise<void> =>
        writer.until(() => Number(reader.receiver.rows.at(-1)) >= row);
      const flows = (): Promise<void> => arrives(sent.length);
      await writer.run(() =>
        reader.run(async () => {
          // The stages know only the node that dies.
          await writer.apply({ url: home.url, stream });
          await send();
          await reader.apply({ url: home.url, stream });
          let isLoaded = true;
          const isSent = writer.begin((async () => {
            while (isLoaded) await send();
          })());
          await flows();
          for (let round = 0; round < (isLong ? 10 : 1); round++) {
            for (
              const [from, to] of [[home, away], [away, third], [third, home]]
            ) {
              await cluster.move(
                stream,
                from!,
                to!,
                (step) => step === "a key" || flows(),
              );
              await flows();
            }
          }
          // If the source were ahead of the replica, it would rightly report a gap.
          await home.use((redis) =>
            redis.call("CLIENT", "PAUSE", 600_000, "WRITE")
          );
          const lengthAt = (node: ClusterNode) =>
            node.use(async (
              redis,
            ) => (await redis.readonly(), redis.xlen(stream)));
          await writer.until(async () =>
            await lengthAt(replica).catch(() => -1) === await lengthAt(home)
          );
          await home.kill();
          await writer.reported();
          await promote(replica);
          await flows();
          isLoaded = false;
          await writer.until(isSent);
          await arrives(sent.length - 1);
          assertEquals([...new Set(reader.receiver.rows)], sent);
          reader.receiver.assertStableKeys();
          assertEquals(
            (await replica.entries(stream)).map(([, row]) => row),
            sent,
          );
        })
      );
    },
  );

  await t.step(
    "a stage starts at one of its nodes while the node of its url is down",
    async () => {
      const nodes = [away.address];
      await using sink = await openSink(
        sinkDriver,
        sinkOptions(home, { nodes }),
      );
      assertEquals(await sink.write(["x"]), ["ok"]);
      assertEquals(
        await sourceDriver.check!(sourceOptions(home, { nodes }), stageOf()),
        [],
      );
    },
  );
});

test("redis refuses nodes beside a server that is in no cluster", async (server) => {
  const options = sinkOptions(server, { nodes: [`localhost:${server.port}`] });
  const check = sinkDriver.check!(options, stageOf());
  assertMatch(
    (await rejection(check, Code.FailedPrecondition)).message,
    /not in a cluster/,
  );
});

test("redis source reports lost entries if its server was replaced between two reads", async (server) => {
  const add = (row: string) =>
    server.use((redis) => redis.xadd("orders", "*", "payload", row));
  await add("a");
  await using reading = new Reading(
    await sourceDriver.open(sourceOptions(server), stageOf()) as Reader,
  );
  await reading.take(1);
  const restore = server.backUp();
  await add("b");
  await reading.take(1);
  await restore();
  await reading.until(/has lost its latest entries/);
});
