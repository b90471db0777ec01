/** A broker that answers late, or stops answering behind a connection that has worked before. */
import { assertEquals, assertRejects } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { kafkaSource } from "../../../lib/connectors/kafka/definition.ts";
import { metadata } from "../../../lib/connectors/kafka/requests.ts";
import { TopicClient } from "../../../lib/connectors/kafka/topic_client.ts";
import { optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { MockKafka } from "../../fixtures/mocks/kafka/cluster.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  copyOf,
  idsIn,
  mirrorOn,
  sinkOn,
} from "../../lib/connectors/kafka/mock_stages.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";

testOrSkip(
  Deno.args.includes("long") ? kafkaMissing : 'it needs the argument "long"',
  "kafka ends all requests to a silent broker, and connects again",
  async () => {
    await using server = await KafkaServer.start();
    const brokers = [server.proxiedAddress], topic = "silent";
    await server.createTopic(topic);
    using client = new TopicClient(optionsOf(kafkaSource, { brokers, topic }));
    const connection = await client.connectionTo(server.proxiedAddress);
    server.proxy.freeze();
    await Promise.all(
      [[topic], null].map((asked) =>
        assertRejects(
          () => metadata(connection, asked),
          Error,
          "Request timed out",
        )
      ),
    );
    assertEquals((await client.find())?.name, topic);
  },
);

testOrSkip(
  Deno.args.includes("long") ? undefined : 'it needs the argument "long"',
  "kafka sink and mirror wait for a broker that takes 12 s to store messages",
  async () => {
    await using cluster = new MockKafka();
    const [[table], [events]] = [cluster.create("t"), cluster.create("events")];
    cluster.fault = (api) => api === "Produce" && { ending: pause(12_000) };
    await using sink = await sinkOn(cluster, { topic: "events" });
    await using mirror = await mirrorOn(cluster);
    await Promise.all([
      sink.write(["a", "b"], 24_000),
      mirror.write(copyOf([1, 2]).copy.slice(0, -1), 24_000),
    ]);
    assertEquals([events.values, idsIn(table)], [["a", "b"], [1, 2]]);
  },
);
