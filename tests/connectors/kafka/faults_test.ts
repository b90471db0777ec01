/** A Kafka sink behind a proxy that damages or holds back requests. Each record must be stored once. */
import { Buffer } from "node:buffer";
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import {
  kafkaSink,
  kafkaSource,
} from "../../../lib/builtin/kafka/definition.ts";
import { driver } from "../../../lib/builtin/kafka/sink.ts";
import { driver as source } from "../../../lib/builtin/kafka/source.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { openSink, optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { assertRead, openReader } from "../../fixtures/drivers/open_reader.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { kafkaMissing, KafkaServer } from "../servers/kafka.ts";

testOrSkip(
  kafkaMissing,
  "kafka sink leaves unknown errors and timeouts to the stage",
  async () => {
    await using server = await KafkaServer.start();
    const { proxy } = server, topic = "faults";
    await server.createTopic(topic);
    await using sink = await openSink(
      driver,
      optionsOf(kafkaSink, { brokers: [server.proxiedAddress], topic }),
    );
    proxy.tamper = (bytes) => {
      const damaged = Buffer.from(bytes).indexOf("damaged");
      if (damaged >= 0) bytes[damaged] = 0;
    };
    await sink.write(["first"]);
    const error = await rejection(sink.write(["a", "damaged"]), Code.Aborted);
    assertMatch(error.message, /CORRUPT_MESSAGE/);
    assertEquals(await sink.write(["a"]), ["ok"]);

    proxy.freeze();
    await rejection(sink.write(["b", "c"], 200), Code.Unavailable);
    await sink.write(["b", "c"]);
    await using reader = await openReader(
      source,
      optionsOf(kafkaSource, { brokers: [server.address], topic }),
    );
    await assertRead(reader, undefined, "no gap", ["first", "a", "b", "c"]);
  },
);
