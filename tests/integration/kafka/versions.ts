/** The proxy lowers the versions that the broker lists, and the real broker answers the older requests. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { wordsOf } from "../../../lib/connectors/connectors.ts";
import { kafkaPartitionFetchBytes } from "../../../lib/connectors/kafka/limits.ts";
import { kafkaUnwatchedMs } from "../../../lib/connectors/kafka/broker_fetcher.ts";
import { viewOf } from "../../../lib/core/records/byte_writer.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { Reading, textOf } from "../../fixtures/drivers/direct_stage.ts";
import { numbers, payloadsOf } from "../../fixtures/drivers/open_reader.ts";
import { until } from "../../fixtures/time/until.ts";
import { Trial } from "../mirror/kafka_trial.ts";
import type { KafkaServer } from "../../fixtures/servers/kafka.ts";
import {
  checkSource,
  readerOf,
  readToEnd,
  sinkOf,
  type Situations,
} from "./trial.ts";

/** By the key of a request. Redpanda has listed 7 for Produce, 11 for Fetch, 4 for ListOffsets and 7 for Metadata. */
const oldest = {
  0: 7,
  1: 11,
  2: 4,
  3: 7,
  8: 6,
  9: 5,
  10: 2,
  15: 4,
  19: 4,
  22: 1,
  32: 2,
};

function lower(
  { proxy, proxiedAddress }: KafkaServer,
  versions: Readonly<Record<number, number>>,
): Disposable & { readonly brokers: string[] } {
  proxy.tamperAnswers = (bytes, at) => {
    // The first answer has 11 bytes, and then 7 for each request: key, least and highest version, no tags.
    if (at > 0) return;
    const view = viewOf(bytes);
    for (let n = 0; n < bytes[10]! - 1; n++) {
      const version = versions[view.getInt16(11 + 7 * n)];
      if (version !== undefined) view.setInt16(15 + 7 * n, version);
    }
  };
  return {
    brokers: [proxiedAddress],
    [Symbol.dispose]: () => void (proxy.tamperAnswers = () => {}),
  };
}

export const versionSituations: Situations = {
  "works with the oldest requests, and continues after an update of the brokers":
    async (server) => {
      const topic = "versions", group = "versions";
      await server.createTopic(topic, 2);
      using old = lower(server, oldest);
      const { brokers } = old;
      await using sink = await sinkOf(server, {
        brokers,
        topic,
        compression: "zstd",
      });
      assertEquals(await checkSource(server, { brokers, topic, group }), []);
      const large = "x".repeat(70_000);
      assertEquals(await sink.write(["a", large]), ["ok", "ok"]);
      await using reader = await readerOf(server, { brokers, topic, group });
      const { payloads, cursor } = await readToEnd(reader);
      assertEquals(payloads, ["a", large]);
      assertMatch(cursor!, /^kafka:[\da-f]{32}:0@/);
      await reader.stored!(0, cursor!);
      await until(async () => await server.committed(group, topic) === 2);

      await sink.write(["b"]);
      await using updated = await readerOf(server, { topic });
      const [before, after] = await Promise.all(
        [reader, updated].map((each) => readToEnd(each, { cursor })),
      );
      assertEquals([after!.payloads, after!.gaps], [["b"], []]);
      assertEquals(after, before);

      const mirror = new Trial(server, "versions", { brokers });
      const { changes } = mirror, row = { id: 1, email: "a" };
      await mirror.write([
        ...changes.start(),
        changes.copied(row),
        changes.end(),
      ]);
      await mirror.write([changes.put({ ...row, id: 2 })]);
      assertEquals((await mirror.rows()).map(([id]) => id), [1, 2]);
    },

  "works with the requests of Azure Event Hubs": async (server) => {
    const topic = "hub", group = "hub";
    await server.createTopic(topic, 2);
    using old = lower(server, { 0: 7, 1: 6, 3: 5 });
    const { brokers } = old, values = ["a", "x".repeat(70_000)];
    assertEquals(await checkSource(server, { brokers, topic, group }), []);
    await using sink = await sinkOf(server, { brokers, topic });
    assertEquals(await sink.write(values), ["ok", "ok"]);
    await using reader = await readerOf(server, { brokers, topic, group });
    const { payloads, cursor } = await readToEnd(reader);
    await sink.write(["b"]);
    const later = await readToEnd(reader, { cursor });
    assertEquals([payloads, later.payloads, later.gaps], [values, ["b"], []]);
  },

  "notices a new topic with the old name, if a fetch has only names": async (
    server,
  ) => {
    const topic = "namesake";
    await server.createTopic(topic);
    await server.produce(topic, ["old"]);
    using old = lower(server, { 0: 8, 1: 12, 3: 10 });
    await using reader = await readerOf(server, {
      brokers: old.brokers,
      topic,
    });
    await using reading = new Reading(reader);
    const { cursor } = await reading.next();
    await server.deleteTopic(topic);
    await server.createTopic(topic);
    await server.produce(topic, ["new"]);
    await rejection(reading.take(1), Code.Unavailable);
    const { payloads, gaps } = await readToEnd(reader, { cursor });
    assertEquals([payloads, gaps.length], [["new"], 1]);
  },

  "notices a new topic with the old name, if topics have no ids": async (
    server,
  ) => {
    const topic = "reborn";
    const fill = async (values: readonly string[]) => {
      await server.createTopic(topic);
      await server.produce(topic, values);
    };
    using old = lower(server, { 3: 8 });
    await using reader = await readerOf(server, {
      brokers: old.brokers,
      topic,
    });
    await using updated = await readerOf(server, { topic });
    await fill(["a", "b"]);
    let last = await readToEnd(reader);
    const keys = last.records.map(({ id }) => textOf(id!.idempotencyKey));
    assertEquals((await readToEnd(reader)).records, last.records);
    assertEquals(wordsOf(last.cursor!), "at offset 2");
    // The new topic ends at the cursor, after it, and before it.
    for (const values of [["a", "b"], ["c", "d", "e"], ["f"]]) {
      await server.deleteTopic(topic);
      await fill(values);
      const { cursor } = last;
      last = await readToEnd(reader, { cursor });
      assertEquals(last.payloads, values);
      assertMatch(last.gaps.join("|"), /^[^|]*created again[^|]*$/);
      assertEquals(await readToEnd(updated, { cursor }), last);
      keys.push(...last.records.map(({ id }) => textOf(id!.idempotencyKey)));
    }
    assertEquals(new Set(keys).size, 8);
  },

  "notices a new topic without an id after backpressure": async (server) => {
    const topic = "unwatched", large = "x".repeat(600_000);
    const fill = async (values: readonly string[]) => {
      await server.createTopic(topic);
      for (const value of values) await server.produce(topic, [value]);
    };
    await fill([large, large, large]);
    using old = lower(server, oldest);
    await using reader = await readerOf(server, {
      brokers: old.brokers,
      topic,
    });
    await using reading = new Reading(reader);
    const lowered = server.proxy.tamperAnswers;
    let fetched = 0;
    server.proxy.tamperAnswers = (bytes, at, client) => {
      lowered(bytes, at, client);
      fetched += bytes.length;
    };
    // The source holds the next two answers, and then stops fetching.
    await reading.take(1);
    await until(() => fetched > 2 * kafkaPartitionFetchBytes + large.length);
    const pausedMs = performance.now();
    await server.deleteTopic(topic);
    await fill(numbers(4));
    await until(() => performance.now() - pausedMs > 2 * kafkaUnwatchedMs);
    const values: string[] = [];
    while (values.at(-1) !== "3") {
      values.push(...payloadsOf(await reading.take(1)));
    }
    assertEquals(values.filter((value) => value !== large), numbers(4));
    assertEquals(reading.gaps.length, 1);
  },

  "takes no topic for deleted while a broker starts": async (server) => {
    const topic = "starting";
    await server.createTopic(topic);
    await server.produce(topic, ["a"]);
    using old = lower(server, oldest);
    const { brokers } = old;
    await using reader = await readerOf(server, { brokers, topics: [topic] });
    await using sink = await sinkOf(server, { brokers, topic: "{{text}}" });
    const { cursor } = await readToEnd(reader);
    const lowered = server.proxy.tamperAnswers;
    // Zeros are empty lists. The brokers follow the id of the answer, and the topics follow the controller.
    const phases = [
      [8, /not know its cluster/],
      [65, /lists no topic/],
    ] as const;
    for (const [from, says] of phases) {
      server.proxy.tamperAnswers = (bytes, at, client) =>
        at === 0 ? lowered(bytes, at, client) : void bytes.fill(0, from);
      server.proxy.cut();
      for (
        const use of [
          () => readToEnd(reader, { cursor }),
          () => sink.write([topic]),
        ]
      ) {
        await until(async () =>
          says.test((await rejection(use(), Code.Unavailable)).message)
        );
      }
    }
  },

  "names the request that a broker is too old for": async (server) => {
    using old = lower(server, { 3: 4 });
    const { message } = await rejection(
      checkSource(server, { brokers: old.brokers, topic: "any" }),
      Code.FailedPrecondition,
    );
    assertMatch(
      message,
      /request Metadata in version 12 or .* 5, found 0 to 4/,
    );
  },
};
