/** The options of the sink that decide the topic, the partition, the time and the value of a message. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertStringIncludes,
} from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { numbers } from "../../fixtures/drivers/open_reader.ts";
import { until } from "../../fixtures/time/until.ts";
import { messagesOf } from "../mirror/kafka.ts";
import { tombstone } from "../sql/table_tombstones.ts";
import {
  allowOnlyDescribe,
  checkSource,
  Drivers,
  keyed,
  readerOf,
  readToEnd,
  sinkOf,
  type Situations,
  take,
} from "./trial.ts";

function assertResults(
  results: readonly string[],
  words: readonly string[],
): void {
  assertEquals(results.length, words.length);
  words.forEach((says, at) => assertStringIncludes(results[at]!, says));
}

export const messageSituations: Situations = {
  "spreads only records without a key, and only if it is asked to": async (
    server,
  ) => {
    const topic = "spread";
    await server.createTopic(topic, 3);
    await using plain = await sinkOf(server, { topic });
    await using spread = await sinkOf(server, { topic, keyless: "spread" });
    await plain.write(Array(6).fill("plain"));
    await spread.write([
      ...numbers(6).map(() => keyed("k", "keyed")),
      ...Array(6).fill("spread"),
    ]);
    const messages = await messagesOf(server, topic);
    const partitionsOf = (value: string) =>
      messages.filter((each) => each.value === value).map((each) =>
        each.partition
      );
    assertEquals(partitionsOf("plain"), [0, 0, 0, 0, 0, 0]);
    assertEquals(partitionsOf("spread"), [0, 0, 1, 1, 2, 2]);
    assertEquals(new Set(partitionsOf("keyed")).size, 1);
  },

  "takes the topic from the record, and refuses only a record with a wrong topic":
    async (server) => {
      await Promise.all([
        server.createTopic("by.a"),
        server.createTopic("by.b", 2),
      ]);
      await using sink = await sinkOf(server, { topic: "by.{{json.to}}" });
      const to = (to: unknown, n = 0) => JSON.stringify({ to, n });
      assertResults(
        await sink.write([
          to("a"),
          to("b"),
          to("c"),
          to("a b"),
          to(null),
          "{",
          to("a", 1),
        ]),
        [
          "ok",
          "ok",
          '"by.c": it does not exist',
          'found "by.a b"',
          '"json.to"',
          "JSON",
          "ok",
        ],
      );
      await server.createTopic("by.c");
      assertEquals(await sink.write([to("c"), to("a", 2)]), ["ok", "ok"]);
      const valuesIn = async (topic: string) =>
        (await messagesOf(server, topic)).map(({ value }) => value);
      assertEquals(await valuesIn("by.a"), [to("a"), to("a", 1), to("a", 2)]);
      assertEquals(
        [await valuesIn("by.b"), await valuesIn("by.c")],
        [[to("b")], [to("c")]],
      );
    },

  "takes the time from a part of the record, or from the clock": async (
    server,
  ) => {
    const topic = "timed", startMs = Date.now();
    await server.createTopic(topic, 1, { "retention.ms": "-1" });
    await using byPart = await sinkOf(server, { topic, timestamp: "json.at" });
    await using byClock = await sinkOf(server, { topic, timestamp: "now" });
    assertResults(
      await byPart.write([
        '{"at":"2020-01-01T01:00:00.5+01:00"}',
        '{"at":7}',
        '{"at":"soon"}',
        "{}",
        tombstone("7"),
      ]),
      ["ok", "ok", 'found "soon"', "ok", "ok"],
    );
    await byClock.write([{ eventTime: { seconds: 1n, nanos: 0 } }]);
    await using reader = await readerOf(server, { topic });
    const times = (await readToEnd(reader)).records.map(({ eventTime }) =>
      Number(eventTime!.seconds) * 1_000 + eventTime!.nanos! / 1e6
    );
    assertEquals(times.splice(0, 2), [Date.UTC(2020, 0, 1) + 500, 7]);
    assert(times.length === 3 && times.every((ms) => ms >= startMs));
  },

  "keeps an expired time from a part of the record": async (server) => {
    await server.createTopic("aged.a", 1, { "retention.ms": "3600000" });
    await using drivers = new Drivers(server);
    await using sink = await drivers.sink("aged.a", { timestamp: "json.at" });
    await sink.write(['{"at":7000}']);
    const [{ eventTime }] = await take(drivers.reader("aged.a"), 1);
    assertEquals(eventTime.seconds, 7n);
  },

  "says by which key a compacted topic replaces messages": async (server) => {
    await server.createTopic("kept.all");
    await server.createTopic("kept.last", 1, { "cleanup.policy": "compact" });
    const notes: unknown[] = [];
    const note = (...given: unknown[]) =>
      Promise.resolve(void notes.push(given));
    const given = { topic: "kept.{{json.to}}", key: "json.id" };
    const stage = { ...stageOf(), targetKeys: { note } };
    await using sink = await sinkOf(server, given, stage);
    await sink.write(["all", "last"].map((to) => `{"to":"${to}","id":1}`));
    assertEquals(notes, [
      [[], "kept.all"],
      [["json.id", "json.to"], "kept.last"],
    ]);
  },

  "blames no record for a topic that it may not write or see": async (
    server,
  ) => {
    const topic = "named.shut";
    await Promise.all([server.createTopic(topic), server.createTopic("named")]);
    await allowOnlyDescribe(server, topic);
    await until(() =>
      checkSource(server, { topic }).then(() => false, () => true)
    );
    await using sink = await sinkOf(server, { topic: "{{text}}" });
    const { message } = await rejection(sink.write([topic]), Code.Aborted);
    assertMatch(message, /"named.shut".*kafka-acls/);
    const hidden = "named.hidden";
    await server.createTopic(hidden);
    await allowOnlyDescribe(server, hidden, "TOPIC", "User:other");
    await until(() =>
      checkSource(server, { topic: hidden }).then(() => false, () => true)
    );
    await rejection(sink.write([hidden]), Code.Aborted);
    assertEquals(await sink.write(["named"]), ["ok"]);
  },

  "turns deletes into tombstones, also with a schema and a template": async (
    server,
  ) => {
    await server.createTopic("gone.put");
    await using sink = await sinkOf(server, {
      topic: "gone.{{metadata.to}}",
      deletes: "tombstone",
      value_schema: {
        text:
          '{"type":"record","name":"R","fields":[{"name":"op","type":"string"}]}',
      },
    });
    const records = [
      keyed("1", '{"op":"c"}'),
      keyed("2", '{"op":"d","before":{"id":2}}'),
      keyed("3", '{"op":"delete","after":null}'),
      keyed("4", "null"),
      keyed("5", ""),
      keyed("", '{"op":"d"}'),
    ].map((record) => ({ ...record, metadata: { to: "put" } }));
    assertResults(await sink.write(records), [
      ...Array(5).fill("ok"),
      "needs a key",
    ]);
    assertEquals(
      (await messagesOf(server, "gone.put")).map((
        { key, value },
      ) => [key, value]),
      [["1", "\x02c"], ...["2", "3", "4", "5"].map((key) => [key, undefined])],
    );
  },
};
