/** The drivers of the buffer store, read and delete records. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { bufferWriter } from "../../../lib/connectors/jetstream/definition.ts";
import { subjectOf } from "../../../lib/connectors/jetstream/subjects.ts";
import { driver as writerDriver } from "../../../lib/connectors/jetstream/sink.ts";
import { driver as readerDriver } from "../../../lib/connectors/jetstream/source.ts";
import { withWriteMark } from "../../../lib/core/records/batch_marks.ts";
import { BatchView } from "../../../lib/core/records/batch_view.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { batchCodec } from "../../fixtures/drivers/batches.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  Reading,
  recordOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import {
  assertRead,
  numbers,
  openReader,
  payloadsOf,
  readAfter,
} from "../../fixtures/drivers/open_reader.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { settle, test } from "./trial.ts";

test(
  "buffer packs 1,000 records in a message, and deletes only wholly settled messages",
  async (server, options) => {
    await using writer = await openSink(writerDriver, options);
    await writer.write(numbers(2_500));
    await using reader = await openReader(readerDriver, options);
    const records = await readAfter(reader, undefined, 2_500);
    assertEquals(payloadsOf(records), numbers(2_500));
    assertEquals(records[7]!.id!.idempotencyKey!.toHex(), bytesOf("7").toHex());
    for (const [at, messages] of [[998, 3], [999, 2], [2_498, 1]] as const) {
      assertEquals(await readAfter(reader, records[at], 1), [records[at + 1]]);
      await settle(options, records[at]!);
      assertEquals((await server.state("orders")).messages, messages);
      assertEquals(await readAfter(reader, records[at], 1), [records[at + 1]]);
    }
    assertMatch(
      `${await writerDriver.holds!(options, stageOf())}`,
      /bytes of records/,
    );
    await settle(options, records.at(-1)!);
    assertEquals(await writerDriver.holds!(options, stageOf()), undefined);
  },
);

test(
  "buffer keeps a key in one partition, and deletes in that partition only",
  async (_, base) => {
    const options = { ...base, partitions: 2 };
    await using writer = await openSink(writerDriver, options);
    for (const round of numbers(2)) {
      await writer.write(
        ["a", "c"].map((key) => ({
          key: bytesOf(key),
          payload: bytesOf(key + round),
        })),
      );
    }
    await using reader = await openReader(readerDriver, options);
    const first = await readAfter(reader, undefined, 2, 0);
    assertEquals(payloadsOf(first), ["a0", "a1"]);
    await settle(options, first[1]!);
    assertEquals(payloadsOf(await readAfter(reader, undefined, 2, 1)), [
      "c0",
      "c1",
    ]);
  },
);

test(
  "buffer splits at max_payload, and refuses only a record above it",
  async (_, options) => {
    await using writer = await openSink(writerDriver, options);
    const texts = [60_000, 99_900, 100_000, 1].map((length) =>
      "x".repeat(length)
    );
    const results = await writer.write(texts);
    assertMatch(results[2]!, /"max_payload" of the NATS server is 100000/);
    assertEquals(results[3], "not tried");
    await writer.write(texts.slice(3));
    await using reader = await openReader(readerDriver, options);
    assertEquals(
      payloadsOf(await readAfter(reader, undefined, 3)),
      texts.toSpliced(2, 1),
    );
  },
);

test(
  "buffer drops repeats in other batches and foreign messages, but no new record",
  async (server, options) => {
    await using writer = await openSink(writerDriver, options);
    const marked = (...texts: string[]) => {
      const batchId = withWriteMark("1", 2 ** 50),
        records = texts.map(recordOf);
      return new BatchView(batchCodec.encode({ batchId, records }));
    };
    await writer.write(marked("a", "b"));
    await server.use(({ client }) =>
      client.publish(subjectOf("orders", "stage", 0), "hello")
    );
    await writer.write(marked("a", "b", "b"));
    await writer.write(["number used again"]);
    await using reader = await openReader(readerDriver, options);
    assertEquals(payloadsOf(await readAfter(reader, undefined, 4)), [
      "a",
      "b",
      "b",
      "number used again",
    ]);
  },
);

test(
  "buffer that is full takes records again after a deletion that first failed",
  async (server, base) => {
    const options = { ...base, max_bytes: 200_000 };
    await using writer = await openSink(writerDriver, options);
    const large = "x".repeat(90_000);
    const results = await writer.write([large, large, large, "small"]);
    assertEquals(results, [
      "ok",
      "ok",
      "not tried",
      "not tried",
    ]);
    assertMatch(
      (await rejection(writer.write([large]), Code.Unavailable)).message,
      /buffer is full/,
    );
    const stage = stageOf();
    await using reader = await openReader(readerDriver, options, stage);
    const [first] = await readAfter(reader, undefined, 1);
    await server.kill();
    await reader.stored!(0, first!.cursor);
    await until(() => stage.logged.length > 0);
    await server.restart();
    await until(async () => (await server.state("orders")).messages === 1);
    assertEquals(await writer.write([large]), ["ok"]);

    await using _smaller = await openReader(readerDriver, {
      ...options,
      max_bytes: 1_000,
    });
    await using larger = await openSink(writerDriver, base);
    await larger.write([large]);
    assertEquals((await server.state("orders")).messages, 3);
  },
);

test(
  "buffer keeps within the max_msg_size of its stream",
  async (server, options) => {
    await using reader = await openReader(readerDriver, options);
    await server.use(({ manager }) =>
      manager.streams.update("orders", { max_msg_size: 1_000 })
    );
    await using writer = await openSink(writerDriver, options);
    const texts = [600, 1_001, 601].map((length) => "x".repeat(length));
    assertMatch(
      (await writer.write(texts))[1]!,
      /"max_msg_size" of the stream/,
    );
    await writer.write(texts.slice(2));
    await assertRead(reader, undefined, "no gap", texts.toSpliced(1, 1));
  },
);

testOrSkip(
  natsMissing,
  "buffer check refuses a stream that does not fit, and a missing right",
  async () => {
    await using server = await NatsServer.start(
      `no_auth_user: guest
    authorization { users: [{ user: guest }, { user: ada, password: x, permissions: { publish: { deny: "$JS.API.STREAM.PURGE.*" } } }] }`,
      "always",
      "max_file_store: 10MB",
    );
    const check = (more: object) =>
      writerDriver.check!(
        optionsOf(bufferWriter, {
          servers: [server.address],
          monitoring: [server.monitoring],
          stream: "orders",
          ...more,
        }),
        stageOf(),
      );
    const refusal = async (more: object) =>
      (await rejection(check(more), Code.FailedPrecondition)).message;
    const small = { max_bytes: 5_000_000 };
    assertMatch(await refusal({}), /lower "max_bytes"/);
    assertMatch(
      await refusal({ ...small, username: "ada", password: "x" }),
      /PURGE.orders/,
    );
    assertEquals([await check(small), await server.streams()], [[], []]);
  },
);

test(
  "buffer refuses and keeps a stream of others, and refuses one that drops records",
  async (server, options) => {
    const refusal = async (
      more: object,
      pipelineId?: string,
    ): Promise<string> => {
      const check = writerDriver.check!(
        { ...options, ...more },
        stageOf(pipelineId),
      );
      return (await rejection(check, Code.FailedPrecondition)).message;
    };
    await using _reader = await openReader(readerDriver, options);
    await server.use(({ manager }) => manager.streams.add({ name: "theirs" }));
    assertMatch(await refusal({}, "other"), /belongs to another pipeline/);
    assertMatch(await refusal({ stream: "theirs" }), /another program/);
    assertMatch(await refusal({ replicas: 3 }), /without a cluster/);
    await writerDriver.remove!(options, stageOf("other"));
    await writerDriver.remove!({ ...options, stream: "theirs" }, stageOf());
    assertEquals(await server.streams(), ["orders", "theirs"]);
    await server.use(({ manager }) =>
      manager.streams.update("orders", { discard: "old" })
    );
    assertMatch(await refusal({}), /"discard" must be "new", found "old"/);
  },
);

test(
  "buffer checks sync_interval at the monitoring ports",
  async (server, options) => {
    await using lazy = await NatsServer.start("", "2m");
    const warnings = async (...monitoring: string[]) =>
      (await writerDriver.check!({ ...options, monitoring }, stageOf())).join();
    assertEquals(await warnings(server.monitoring), "");
    assertMatch(await warnings(), /sync_interval: always.*set "monitoring"/);
    const warning = await warnings(server.monitoring, lazy.monitoring);
    assert(
      warning.endsWith(`): ${new URL(lazy.monitoring).host} does not have it`),
      warning,
    );
    await lazy.kill();
    assertMatch(await warnings(lazy.monitoring), /cannot be checked/);
    assertEquals(await server.streams(), []);
  },
);

test(
  "buffer deletes the settled messages that a killed router has left",
  async (server, options) => {
    await using writer = await openSink(writerDriver, options);
    await writer.write(["settled"]);
    await writer.write(["open"]);
    await using reader = await openReader(readerDriver, options);
    const [settled] = await readAfter(reader, undefined, 1);
    assertEquals(payloadsOf(await readAfter(reader, settled, 1)), ["open"]);
    await until(async () => (await server.state("orders")).messages === 1);
  },
);

test("buffer shows that it works while it is idle", async (_, options) => {
  await using reader = await openReader(readerDriver, options);
  await using reading = new Reading(reader);
  await reading.next();
  await reading.idle();
});
