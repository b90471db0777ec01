/** A broker that stops answering, behind a connection that has worked before. */
import { assertEquals, assertRejects } from "@std/assert";
import { kafkaSource } from "../../../lib/connector/builtin/kafka/definition.ts";
import { metadata } from "../../../lib/connector/builtin/kafka/requests.ts";
import { TopicClient } from "../../../lib/connector/builtin/kafka/topic_client.ts";
import { optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { kafkaMissing, KafkaServer } from "../servers/kafka.ts";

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
