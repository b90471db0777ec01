/** A Kafka sink behind a proxy that damages or holds back requests. Each record must be stored once. */
import { Buffer } from "node:buffer";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import {
  kafkaSink,
  kafkaSource,
} from "../../../lib/connectors/kafka/definition.ts";
import { driver } from "../../../lib/connectors/kafka/sink.ts";
import { driver as source } from "../../../lib/connectors/kafka/source.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { recordsOf } from "../../fixtures/drivers/batches.ts";
import { openSink, optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { assertRead, openReader } from "../../fixtures/drivers/open_reader.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { readerOf, readToEnd } from "./trial.ts";

testOrSkip(
  kafkaMissing,
  "kafka sink leaves unknown errors and timeouts to the stage",
  async (t) => {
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

    await t.step(
      "a read with an end commits its group, and a reread does not",
      async () => {
        const group = "ending", { signal } = new AbortController();
        await using ending = await readerOf(server, { topic, group });
        const cursors: string[] = [];
        const start = { partition: 0, cursor: undefined, signal };
        for await (const event of ending.read({ ...start, until: "now" })) {
          for (const { cursor } of recordsOf(event)) {
            cursors.push(cursor);
            await ending.stored!(0, cursor);
          }
        }
        const committed = await server.committed(group, topic);
        assert(committed! >= 4, `${committed}`);
        await readToEnd(ending, { cursor: cursors[0], isReread: true });
        assertEquals(await server.committed(group, topic), committed);
      },
    );
  },
);
