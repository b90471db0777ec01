/** The drivers of `kafka` against a real broker. Kafka's own tools are the other side where formats matter. */
import {
  AclOperations,
  AclPermissionTypes,
  Producer,
  ResourcePatternTypes,
  ResourceTypes,
  stringSerializers,
} from "@platformatic/kafka";
import {
  assert,
  assertEquals,
  assertNotEquals,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import { driver as sinkDriver } from "../../lib/connector/builtin/kafka/sink.ts";
import { driver as sourceDriver } from "../../lib/connector/builtin/kafka/source.ts";
import {
  kafkaSink,
  kafkaSource,
} from "../../lib/connector/builtin/kafka/definition.ts";
import type { CursorRecord } from "../../lib/connector/kit/cursor_record.ts";
import type { Reader } from "../../lib/connector/contract.ts";
import {
  kafkaDecodedBytesMax,
  kafkaLongPollMs,
} from "../../lib/connector/limits.ts";
import { freePort } from "../fixtures/free_ports.ts";
import { rejection } from "../fixtures/rejection.ts";
import { testOrSkip } from "../fixtures/test_or_skip.ts";
import { until } from "../fixtures/until.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "./direct_stage.ts";
import { groupSituations } from "./kafka/groups.ts";
import { loginSituations } from "./kafka/logins.ts";
import { messageSituations } from "./kafka/messages.ts";
import { patternSituations } from "./kafka/patterns.ts";
import { versionSituations } from "./kafka/versions.ts";
import { assertRead } from "./open_reader.ts";
import { kafkaMissing, KafkaServer } from "./servers/kafka.ts";

const valuesOf = (records: CursorRecord[]) =>
  records.map(({ payload }) => textOf(payload));
const keyed = (key: string, value: string) => ({
  key: bytesOf(key),
  payload: bytesOf(value),
});

testOrSkip(kafkaMissing, "kafka", async (t) => {
  await using server = await KafkaServer.start();
  const brokers = [server.address];
  const stage = stageOf();
  const sinkOf = (topic: string, given = {}) =>
    openSink(sinkDriver, optionsOf(kafkaSink, { brokers, topic, ...given }));
  await using readers = new AsyncDisposableStack();
  const readerOf = (topic: string, given = {}) =>
    readers.adopt(
      sourceDriver.open(
        optionsOf(kafkaSource, { brokers, topic, ...given }),
        stage,
      ) as Reader,
      (reader) => reader.close!(),
    );
  const take = async (
    reader: Reader,
    count: number,
    cursor?: string,
    partition?: number,
  ) => {
    await using reading = new Reading(reader, cursor, partition);
    const records = await reading.take(count);
    assertEquals(reading.gaps, []);
    return records;
  };

  await t.step("keeps keys, headers, times and tombstones", async () => {
    await server.createTopic("parts");
    await using sink = await sinkOf("parts", { idempotency_header: "once" });
    const metadata = {
      tier: "göld",
      empty: "",
      "kafka.base64.raw": "/wA=",
      "kafka.header.kafka.topic": "first",
    };
    const eventTime = {
      seconds: BigInt(Math.floor(Date.now() / 1_000) - 60),
      nanos: 5e6,
    };
    await sink.write([
      {
        ...keyed("k", "v"),
        metadata: { ...metadata, "kafka.offset": "9" },
        eventTime,
      },
      { ...keyed("k", ""), metadata: { "kafka.tombstone": "true" } },
      "",
      "last",
    ]);
    const records = await take(readerOf("parts"), 3);
    const first = records[0]!;
    assertEquals([textOf(first.key), first.eventTime], ["k", eventTime]);
    assertEquals(first.metadata, {
      ...metadata,
      once: "30",
      "kafka.topic": "parts",
      "kafka.partition": "0",
      "kafka.offset": "0",
    });
    assertEquals(records.map(({ metadata }) => metadata!["kafka.tombstone"]), [
      undefined,
      "true",
      undefined,
    ]);
    const skipping = readerOf("parts", { tombstones: "skip" });
    assertEquals(valuesOf(await take(skipping, 3)), ["v", "", "last"]);
    const since = new Date(Number(eventTime.seconds + 1n) * 1_000)
      .toISOString();
    assertEquals(await take(readerOf("parts", { since }), 2), records.slice(1));
  });

  await t.step(
    "writes and reads every compression, and resumes inside a batch",
    async () => {
      const codecs = ["gzip", "snappy", "lz4", "zstd"];
      const values = Array.from(
        { length: 2_000 },
        (_, n) => `${n} `.repeat(60),
      );
      for (const [at, compression] of codecs.entries()) {
        // The broker unpacks the messages, and packs them with its own encoder of another codec.
        await server.createTopic(compression, 1, {
          "compression.type": codecs.at(at - 1)!,
        });
        await using sink = await sinkOf(compression, { compression });
        await sink.write(values);
        const head = await take(readerOf(compression), 7);
        const tail = await take(
          readerOf(compression),
          1_993,
          head.at(-1)!.cursor,
        );
        assertEquals(valuesOf([...head, ...tail]), values);
      }
    },
  );

  await t.step("keeps times of one batch that are years apart", async () => {
    await server.createTopic("times", 1, { "retention.ms": "-1" });
    await using sink = await sinkOf("times");
    const times = [10n ** 9n, 1n, 15n * 10n ** 8n].map((seconds) => ({
      seconds,
      nanos: 1e6,
    }));
    await sink.write(times.map((eventTime) => ({ eventTime })));
    const records = await take(readerOf("times"), 3);
    assertEquals(records.map(({ eventTime }) => eventTime), times);
  });

  await t.step("reads only committed transactions", async () => {
    const topic = "transactions";
    await server.createTopic(topic);
    const producer = new Producer({
      ...server.client,
      serializers: stringSerializers,
      idempotent: true,
      transactionalId: "shop",
    });
    await using _ = { [Symbol.asyncDispose]: () => producer.close() };
    await using reading = new Reading(readerOf(topic));
    const taking = reading.take(5);
    for (const [n, end] of (["abort", "commit", "abort"] as const).entries()) {
      const transaction = await producer.beginTransaction();
      await transaction.send({ messages: [{ topic, value: `${end} a` }] });
      await server.produce(topic, [`plain ${n}`]);
      await transaction.send({ messages: [{ topic, value: `${end} b` }] });
      await transaction[end]();
    }
    // The partition ends with the marker of an aborted transaction, which is no record.
    const bounded = readerOf(topic);
    const { signal } = new AbortController();
    const events = await Array.fromAsync(
      bounded.read({ partition: 0, cursor: undefined, until: "now", signal }),
    );
    await bounded.close?.();
    assertEquals(events.at(-1), { kind: "end" });
    await server.produce(topic, ["last"]);
    const records = [...await taking, ...await reading.take(1)];
    assertEquals(valuesOf(records), [
      "plain 0",
      "commit a",
      "plain 1",
      "commit b",
      "plain 2",
      "last",
    ]);
    for (const [at, { cursor }] of records.entries()) {
      assertEquals(
        await take(readerOf(topic), 5 - at, cursor),
        records.slice(at + 1),
      );
    }
  });

  await t.step("reads across the gaps of a compacted topic", async () => {
    await server.createTopic("compact", 1, {
      "cleanup.policy": "compact",
      "segment.ms": "1",
      "min.cleanable.dirty.ratio": "0",
    });
    await using sink = await sinkOf("compact");
    await sink.write([keyed("a", "a1"), keyed("b", "b1"), keyed("c", "c1")]);
    const [, b1] = await take(readerOf("compact"), 2);
    await sink.write([keyed("a", "a2"), keyed("c", "c2")]);
    await until(async () => {
      await sink.write([keyed("z", "z")]);
      return valuesOf(await take(readerOf("compact"), 3)).join() === "b1,a2,c2";
    });
    assertEquals(valuesOf(await take(readerOf("compact"), 2, b1!.cursor)), [
      "a2",
      "c2",
    ]);
    assertEquals(stage.logged, []);
  });

  await t.step(
    "refuses only the bad records, in the broker's words",
    async () => {
      await server.createTopic("picky", 1, {
        "cleanup.policy": "compact",
        "max.message.bytes": "1000",
      });
      await using sink = await sinkOf("picky", { key: "json.id" });
      const sized = (id: number, length: number) =>
        JSON.stringify({ id, pad: "x".repeat(length) });
      const results = await sink.write([
        sized(1, 600),
        sized(2, 600),
        sized(3, 2_000),
        "{}",
        "{",
        sized(4, 1),
      ]);
      ["ok", "ok", "MESSAGE_TOO_LARGE", "without key", "must be JSON", "ok"]
        .forEach((says, at) => assertStringIncludes(results[at]!, says));
      assertEquals(
        (await take(readerOf("picky"), 3)).map(({ key }) => textOf(key)),
        ["1", "2", "4"],
      );
    },
  );

  await t.step(
    "reports messages that retention deleted, and a truncated log",
    async () => {
      await server.createTopic("short");
      await server.produce("short", ["0", "1", "2", "3"]);
      const [{ cursor }] = await take(readerOf("short"), 1) as [CursorRecord];
      await server.admin.deleteRecords({
        topics: [{ name: "short", partitions: [{ partition: 0, offset: 3n }] }],
      });
      await assertRead(readerOf("short"), { cursor }, /offsets 1 to 2/, ["3"]);

      await using beyondTheEnd = new Reading(
        readerOf("short"),
        cursor.replace(/\d+$/, "99"),
      );
      await beyondTheEnd.next();
      await server.produce("short", ["4"]);
      assertEquals(valuesOf(await beyondTheEnd.take(1)), ["4"]);
      assertStringIncludes(beyondTheEnd.gaps[0]!.what, "truncated");
    },
  );

  await t.step(
    "reports a topic that was deleted or created again, but not another topic",
    async () => {
      await server.createTopic("again");
      await server.produce("again", ["old"]);
      await using reading = new Reading(readerOf("again"));
      const [old] = await reading.take(1);
      await assertRead(readerOf("short"), old, "no gap", ["3"]);
      await server.admin.deleteTopics({ topics: ["again"] });
      await assertRejects(() => reading.take(1), ConveyorError);
      await using missing = new Reading(readerOf("again"), old!.cursor);
      await assertRejects(() => missing.next(), Error, "does not exist");
      assertEquals(missing.gaps.length, 1);
      await server.createTopic("again");
      await server.produce("again", ["new", "newer"]);
      const records = await assertRead(
        readerOf("again"),
        old,
        /created again/,
        ["new", "newer"],
      );
      assertNotEquals(records[0]!.cursor, old!.cursor);
    },
  );

  await t.step(
    "uses added partitions, and puts keys where Java puts them",
    async () => {
      await server.createTopic("grows");
      await using sink = await sinkOf("grows");
      const reader = readerOf("grows");
      await sink.write(["first"]);
      assertEquals(await reader.partitions!(), 1);
      await server.admin.createPartitions({
        topics: [{ name: "grows", count: 3, assignments: null }],
      });
      await server.leads("grows", 3);
      assertEquals(await reader.partitions!(), 3);
      const output = await server.tool(
        "org.apache.kafka.tools.VerifiableProducer",
        ...["--bootstrap-server", server.address, "--topic", "grows"],
        ...["--max-messages", "30", "--repeating-keys", "30"],
      );
      const sent = output.split("\n").filter((line) =>
        line.includes("send_success")
      ).map((line) => JSON.parse(line));
      // The sink notices the partitions within seconds. Until then, this key goes to the first.
      const probe = keyed(
        sent.find((each) => each.partition === 1).key,
        "probe",
      );
      await using second = new Reading(reader, undefined, 1);
      let hasArrived = false;
      const count = sent.filter((each) => each.partition === 1).length;
      second.take(count + 1).then(() => hasArrived = true);
      await until(() => hasArrived || sink.write([probe]).then(() => false));
      await sink.write(sent.map(({ key }) => keyed(key, "ours")));
      for (const partition of [1, 2]) {
        const keys = sent.filter((each) => each.partition === partition).map((
          { key },
        ) => key);
        assert(keys.length > 0);
        await using reading = new Reading(reader, undefined, partition);
        const ours: string[] = [];
        while (ours.length < keys.length) {
          const { key, payload } = await reading.next();
          if (textOf(payload) === "ours") ours.push(textOf(key));
        }
        assertEquals(ours, keys);
      }
    },
  );

  await t.step(
    "stores a batch once if the broker's answer is lost",
    async () => {
      await server.createTopic("once");
      let sent = 0;
      server.proxy.tamper = (bytes) => {
        if (textOf(bytes).includes("unanswered") && ++sent === 1) {
          server.proxy.hold();
        }
      };
      await using sink = await sinkOf("once", {
        brokers: [server.proxiedAddress],
      });
      await using reading = new Reading(readerOf("once"));
      const writing = sink.write(["unanswered"]);
      await reading.take(1);
      server.proxy.cut();
      server.proxy.release();
      assertEquals([await writing, sent], [["ok"], 2]);
      server.proxy.freeze();
      await rejection(sink.write(["silent"], 200), Code.Unavailable);
      await sink.write(["next"]);
      assertEquals(valuesOf(await reading.take(1)), ["next"]);
    },
  );

  await t.step("shares connections and memory between partitions", async () => {
    const length = 40, size = 1024 * 1024;
    await server.createTopic("wide", length);
    await using sink = await sinkOf("wide", { compression: "zstd" });
    const to = (partition: number, payload: Uint8Array) => ({
      id: {
        sourceId: "",
        partition,
        sequenceNumber: 1n,
        idempotencyKey: bytesOf("k"),
      },
      payload,
    });
    await sink.write(
      Array.from({ length }, (_, n) => to(n, new Uint8Array(size))),
    );
    server.proxy.cut();
    const before = server.proxy.accepted;
    const reader = readerOf("wide", { brokers: [server.proxiedAddress] });
    const readings = Array.from(
      { length },
      (_, n) => new Reading(reader, undefined, n),
    );

    // Each read keeps its event until the test asks for the next one.
    const held: Reading[] = [];
    for (const each of readings) each.take(1).then(() => held.push(each));
    await rejection(take(reader, 1, undefined, length), Code.Unavailable);
    const idle: Promise<void>[] = [];
    for (const _ of readings) {
      await until(() => held.length > 0);
      assert(held.length <= kafkaDecodedBytesMax / size);
      idle.push(held.shift()!.idle());
    }
    await Promise.all(idle);

    // The busy partition leaves the long poll, and must not wait for its end.
    const rounds = 10, startMs = performance.now();
    for (let round = 0; round < rounds; round++) {
      const values = ["a", "b", "c", "d"];
      for (const value of values) await sink.write([to(7, bytesOf(value))]);
      assertEquals(valuesOf(await readings[7]!.take(4)), values);
    }
    assert(performance.now() - startMs < rounds * kafkaLongPollMs / 2);
    assertEquals(server.proxy.accepted - before, 3);
    await reader.close!();
    await until(() => server.proxy.open === 0);
  });

  await t.step(
    "warns of expired event times and repeated headers",
    async () => {
      await server.createTopic("warned", 1, { "retention.ms": "3600000" });
      const options = optionsOf(kafkaSink, { brokers, topic: "warned" });
      await using sink = await openSink(sinkDriver, options, stage);
      await sink.write([{ metadata: { a: "1", b: "2" } }]);
      await take(readerOf("warned"), 1);
      assertEquals(stage.logged, []);
      await sink.write([{
        eventTime: { seconds: 1_000n, nanos: 0 },
        metadata: { tag: "1", "kafka.base64.tag": "Mg==" },
      }]);
      assertStringIncludes(stage.logged.pop()!, "retention.ms");
      await take(readerOf("warned"), 2);
      assertStringIncludes(stage.logged.pop()!, 'header: "tag"');
    },
  );

  await t.step(
    "leaves a request that the broker cuts to the stage's inquiry",
    async () => {
      await using sink = await sinkOf("warned");
      const huge = { payload: new Uint8Array(9_000_000) };
      const { message } = await rejection(sink.write([huge]), Code.Aborted);
      assertStringIncludes(message, "socket.request.max.bytes");
      assertEquals(await sink.write(["small"]), ["ok"]);
    },
  );

  await t.step("checks the rights of the login", async () => {
    const topic = "guarded";
    await server.createTopic(topic);
    await server.admin.createAcls({
      creations: [{
        resourceType: ResourceTypes.TOPIC,
        resourceName: topic,
        resourcePatternType: ResourcePatternTypes.LITERAL,
        principal: "User:*",
        host: "*",
        operation: AclOperations.DESCRIBE,
        permissionType: AclPermissionTypes.ALLOW,
      }],
    });
    const refusal = (check: Promise<unknown>) => check.then(String, String);
    const given = { brokers, topic };
    await until(async () =>
      (await refusal(sinkDriver.check!(optionsOf(kafkaSink, given), stage)))
        .includes('lacks the right "Write"')
    );
    assertStringIncludes(
      await refusal(sourceDriver.check!(optionsOf(kafkaSource, given), stage)),
      'lacks the right "Read"',
    );
  });

  await t.step("checks the topic, TLS and credentials", async () => {
    const tls = { ca: await Deno.readTextFile("tests/fixtures/tls/ca.pem") };
    const sasl = { mechanism: "PLAIN", username: "ada", password: "lovelace" };
    const valid = {
      brokers: [server.secureAddress],
      topic: "parts",
      tls,
      sasl,
    };
    const check = (given: object) =>
      sourceDriver.check!(
        optionsOf(kafkaSource, { ...valid, ...given }),
        stage,
      );
    const dead = `127.0.0.1:${freePort()}`;
    assertEquals(valuesOf(await take(readerOf("parts", valid), 1)), ["v"]);
    await check({ sasl: { ...sasl, mechanism: "SCRAM-SHA-512" } });
    await check({ brokers: [dead, server.secureAddress] });
    const noLogin = await rejection(
      check({ sasl: undefined }),
      Code.Unavailable,
    );
    assertStringIncludes(noLogin.message, 'may need "sasl"');
    assertStringIncludes(
      (await rejection(check({ brokers: [dead] }), Code.Unavailable)).message,
      dead,
    );
    for (
      const [says, given] of Object.entries({
        '"nope": it does not exist': { topic: "nope" },
        "Invalid username or password": { sasl: { ...sasl, password: "x" } },
        "certificate": { tls: {} },
        "requires TLS": { tls: undefined, sasl: undefined },
      })
    ) {
      assertStringIncludes(
        (await rejection(check(given), Code.FailedPrecondition)).message,
        says,
      );
    }
  });

  const situations = {
    ...versionSituations,
    ...groupSituations,
    ...patternSituations,
    ...messageSituations,
    ...loginSituations,
  };
  for (const [name, situation] of Object.entries(situations)) {
    await t.step(name, () => situation(server));
  }

  await t.step("blames no record for a killed broker", async () => {
    await using sink = await sinkOf("parts");
    await using reading = new Reading(readerOf("parts"));
    await reading.take(4);
    await server.kill();
    await rejection(sink.write(["lost"], 2_000), Code.Unavailable);
    await rejection(reading.take(1), Code.Unavailable);
  });
});
