/** Three brokers are a real cluster, and records arrive while its leaders change. */
import { assert, assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { messagesOf } from "../mirror/kafka.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";

testOrSkip(kafkaMissing, "a pipeline on three distant brokers", async () => {
  await using server = await KafkaServer.start({ brokers: 3, roundTripMs: 4 });
  const topics = ["orders", "copies"];
  for (const topic of topics) await server.createTopic(topic);
  await using router = await EmbeddedRouter.start();
  await router.apply(JSON.stringify({
    id: "shop",
    enabled: true,
    stages: topics.map((topic) => ({
      id: topic,
      connector: { kafka: { brokers: server.addresses, topic } },
    })),
    edges: ["orders -> copies"],
  }));
  const sent: string[] = [];
  const assertArrives = async (value: string) => {
    const leader = await server.leaderOf("copies");
    const copies = async () =>
      (await messagesOf(leader, "copies")).map(({ value }) => value);
    sent.push(value);
    await server.produce("orders", [value]);
    // A broker names itself as the leader a moment before it serves the partition.
    await until(() => copies().then((all) => all.includes(value), () => false));
    assertEquals(await copies(), sent);
  };
  await assertArrives("at the start");

  const first = await server.leaderOf("copies");
  await server.moveLeader("orders", 0, first);
  await first.kill();
  await assertArrives("without the first leader");

  await first.restart();
  for (const topic of topics) await server.moveLeader(topic, 0, first);
  assertEquals((await server.leaderOf("copies")).id, first.id);
  await assertArrives("after its return");

  const others = server.brokers.filter((broker) => broker !== first);
  await server.moveLeader("copies", 0, others[0]!, others);
  await assertArrives("after a reassignment");
  assert(server.link.roundTrips > 0);
});
