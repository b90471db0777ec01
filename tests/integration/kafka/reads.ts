/** The source at transactions, compaction, lost messages and many partitions. */
import { Producer, stringSerializers } from "@platformatic/kafka";
import {
  assert,
  assertEquals,
  assertNotEquals,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { kafkaDecodedBytesMax } from "../../../lib/connectors/kafka/source.ts";
import {
  kafkaCollectingPartitionsMax,
  kafkaLongPollMs,
} from "../../../lib/connectors/kafka/broker_fetcher.ts";
import type { CursorRecord } from "../../../lib/sdk/cursors/cursor_record.ts";
import { Pace } from "../../../lib/connectors/shared/source/pace.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { bytesOf, Reading } from "../../fixtures/drivers/direct_stage.ts";
import { assertRead, payloadsOf } from "../../fixtures/drivers/open_reader.ts";
import { until } from "../../fixtures/time/until.ts";
import { Drivers, keyed, type Situations, take } from "./trial.ts";

export const readSituations: Situations = {
  "reads only committed transactions": async (server) => {
    await using drivers = new Drivers(server);
    const topic = "transactions";
    await server.createTopic(topic);
    const producer = new Producer({
      ...server.client,
      serializers: stringSerializers,
      idempotent: true,
      transactionalId: "shop",
    });
    await using _ = { [Symbol.asyncDispose]: () => producer.close() };
    await using reading = new Reading(drivers.reader(topic));
    const taking = reading.take(5);
    for (const [n, end] of (["abort", "commit", "abort"] as const).entries()) {
      const transaction = await producer.beginTransaction();
      await transaction.send({ messages: [{ topic, value: `${end} a` }] });
      await server.produce(topic, [`plain ${n}`]);
      await transaction.send({ messages: [{ topic, value: `${end} b` }] });
      await transaction[end]();
    }
    // The partition ends with the marker of an aborted transaction, which is no record.
    const bounded = drivers.reader(topic);
    const { signal } = new AbortController();
    const events = await Array.fromAsync(
      bounded.read({ partition: 0, cursor: undefined, until: "now", signal }),
    );
    await bounded.close?.();
    assertEquals(events.at(-1), { kind: "end" });
    await server.produce(topic, ["last"]);
    const records = [...await taking, ...await reading.take(1)];
    assertEquals(payloadsOf(records), [
      "plain 0",
      "commit a",
      "plain 1",
      "commit b",
      "plain 2",
      "last",
    ]);
    for (const [at, { cursor }] of records.entries()) {
      assertEquals(
        await take(drivers.reader(topic), 5 - at, cursor),
        records.slice(at + 1),
      );
    }
  },

  "reads across the gaps of a compacted topic": async (server) => {
    await using drivers = new Drivers(server);
    await server.createTopic("compact", 1, {
      "cleanup.policy": "compact",
      "segment.ms": "1",
      "min.cleanable.dirty.ratio": "0",
    });
    await using sink = await drivers.sink("compact");
    await sink.write([keyed("a", "a1"), keyed("b", "b1"), keyed("c", "c1")]);
    const [, b1] = await take(drivers.reader("compact"), 2);
    await sink.write([keyed("a", "a2"), keyed("c", "c2")]);
    await until(async () => {
      await sink.write([keyed("z", "z")]);
      return payloadsOf(await take(drivers.reader("compact"), 3)).join() ===
        "b1,a2,c2";
    });
    assertEquals(
      payloadsOf(await take(drivers.reader("compact"), 2, b1!.cursor)),
      [
        "a2",
        "c2",
      ],
    );
    assertEquals(drivers.stage.logged, []);
  },

  "reports messages that retention deleted, and a truncated log": async (
    server,
  ) => {
    await using drivers = new Drivers(server);
    await server.createTopic("short");
    await server.produce("short", ["0", "1", "2", "3"]);
    const [{ cursor }] = await take(drivers.reader("short"), 1) as [
      CursorRecord,
    ];
    await server.admin.deleteRecords({
      topics: [{ name: "short", partitions: [{ partition: 0, offset: 3n }] }],
    });
    await assertRead(drivers.reader("short"), { cursor }, /offsets 1 to 2/, [
      "3",
    ]);

    await using beyondTheEnd = new Reading(
      drivers.reader("short"),
      cursor.replace(/\d+$/, "99"),
    );
    await beyondTheEnd.next();
    await server.produce("short", ["4"]);
    assertEquals(payloadsOf(await beyondTheEnd.take(1)), ["4"]);
    assertStringIncludes(beyondTheEnd.gaps[0]!.what, "truncated");
  },

  "reports a topic that was deleted or created again, but not another topic":
    async (server) => {
      await using drivers = new Drivers(server);
      await Promise.all(["again", "other"].map(async (topic) => {
        await server.createTopic(topic);
        await server.produce(topic, [topic]);
      }));
      await using reading = new Reading(drivers.reader("again"));
      const [old] = await reading.take(1);
      await assertRead(drivers.reader("other"), old, "no gap", ["other"]);
      await server.admin.deleteTopics({ topics: ["again"] });
      await assertRejects(() => reading.take(1), ConveyorError);
      await using missing = new Reading(drivers.reader("again"), old!.cursor);
      await assertRejects(() => missing.next(), Error, "does not exist");
      assertEquals(missing.gaps.length, 1);
      await server.createTopic("again");
      await server.produce("again", ["new", "newer"]);
      const records = await assertRead(
        drivers.reader("again"),
        old,
        /created again/,
        ["new", "newer"],
      );
      assertNotEquals(records[0]!.cursor, old!.cursor);
    },

  "reads a steady stream whole, and finds a quiet partition idle meanwhile":
    async (server) => {
      await using drivers = new Drivers(server);
      // The broker collects the messages of the first topic, and the source waits for those of the second.
      for (const length of [2, kafkaCollectingPartitionsMax + 2]) {
        const topic = `steady-${length}`, sent: string[] = [];
        await server.createTopic(topic, length);
        await using sink = await drivers.sink(topic);
        const reader = drivers.reader(topic);
        const [busy, ...quiet] = Array.from(
          { length },
          (_, n) => new Reading(reader, undefined, n),
        );
        await Promise.all(
          quiet.map((each) => each.next().then(() => each.idle())),
        );
        let isIdle = false;
        const writing = (async () => {
          while (!isIdle) {
            sent.push(`${sent.length}`);
            await sink.write(sent.slice(-1));
          }
          await sink.write(["last"]);
        })();
        const found = payloadsOf(await busy!.take(50));
        const pausing = server.produce(topic, ["rare"], 1).then(async () => {
          assertEquals(payloadsOf(await quiet[0]!.take(1)), ["rare"]);
          await quiet[0]!.idle();
        }).finally(() => isIdle = true);
        while (found.at(-1) !== "last") {
          found.push(...payloadsOf(await busy!.take(1)));
        }
        await Promise.all([writing, pausing]);
        assertEquals(found, [...sent, "last"]);
      }
    },

  "keeps no pace with collect: false": async (server) => {
    await using drivers = new Drivers(server);
    await server.createTopic("paced");
    await server.produce("paced", ["a"]);
    using stack = new DisposableStack();
    const { restMsAfter } = Pace.prototype;
    stack.defer(() => Pace.prototype.restMsAfter = restMsAfter);
    let rests = 0;
    Pace.prototype.restMsAfter = () => ++rests;
    for (const collect of [false, true]) {
      await using reading = new Reading(drivers.reader("paced", { collect }));
      assertEquals(payloadsOf(await reading.take(1)), ["a"]);
      assertEquals(rests > 0, collect);
    }
  },

  "shares connections and memory between partitions": async (server) => {
    await using drivers = new Drivers(server);
    const length = 40, size = 1024 * 1024;
    await server.createTopic("wide", length);
    await using sink = await drivers.sink("wide", { compression: "zstd" });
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
    const reader = drivers.reader("wide", { brokers: [server.proxiedAddress] });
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
      assertEquals(payloadsOf(await readings[7]!.take(4)), values);
    }
    assert(performance.now() - startMs < rounds * kafkaLongPollMs / 2);
    assertEquals(server.proxy.accepted - before, 3);
    await reader.close!();
    await until(() => server.proxy.open === 0);
  },
};
