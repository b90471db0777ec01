/** The proxy lowers the versions that the broker lists, and the real broker answers the older requests. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { viewOf } from "../../../lib/data/byte_writer.ts";
import { rejection } from "../../fixtures/rejection.ts";
import { until } from "../../fixtures/until.ts";
import { Reading } from "../direct_stage.ts";
import { Trial } from "../mirror/kafka_trial.ts";
import type { KafkaServer } from "../servers/kafka.ts";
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

  "names the request that a broker is too old for": async (server) => {
    using old = lower(server, { 3: 5 });
    const { message } = await rejection(
      checkSource(server, { brokers: old.brokers, topic: "any" }),
      Code.FailedPrecondition,
    );
    assertMatch(
      message,
      /request Metadata in version 12 or .* 7, found 0 to 5/,
    );
  },
};
