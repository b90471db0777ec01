import { Buffer } from "node:buffer";
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code } from "../../lib/base/errors.ts";
import { subjectOf } from "../../lib/connector/builtin/jetstream/messages.ts";
import { driver as writerDriver } from "../../lib/connector/builtin/jetstream/sink.ts";
import { driver as readerDriver } from "../../lib/connector/builtin/jetstream/source.ts";
import {
  type BufferOptions,
  bufferWriter,
} from "../../lib/connector/builtin/jetstream/definition.ts";
import type { CursorRecord } from "../../lib/connector/kit/cursor_record.ts";
import { rejection } from "../fixtures/rejection.ts";
import { testOrSkip } from "../fixtures/test_or_skip.ts";
import { until } from "../fixtures/until.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  Reading,
  stageOf,
} from "./direct_stage.ts";
import {
  assertRead,
  numbers,
  openReader,
  payloadsOf,
  readAfter,
} from "./open_reader.ts";
import { natsMissing, NatsServer } from "./servers/nats.ts";

function test(
  name: string,
  body: (server: NatsServer, options: BufferOptions) => Promise<void>,
): void {
  testOrSkip(natsMissing, name, async () => {
    await using server = await NatsServer.start("max_payload: 100000");
    const given = {
      servers: [server.address],
      stream: "orders",
      partitions: 1,
    };
    await body(server, optionsOf(bufferWriter, given));
  });
}

/** Reports the cursor as stored. A reader deletes the settled messages before it closes. */
async function settle(
  options: BufferOptions,
  { cursor }: CursorRecord,
  partition = 0,
): Promise<void> {
  await using reader = await openReader(readerDriver, options);
  await reader.stored!(partition, cursor);
}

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
    await writer.write(["a", "b"]);
    await server.use(({ client }) =>
      client.publish(subjectOf("orders", "stage", 0), "hello")
    );
    await writer.write(["a", "b", "b"]);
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
  "buffer neither skips nor deletes by a cursor from before a restore or a new stream",
  async (server, options) => {
    await using writer = await openSink(writerDriver, options);
    await using reader = await openReader(readerDriver, options);
    const restore = await server.backUp();
    await writer.write(["old"]);
    const [old] = await readAfter(reader, undefined, 1);
    await restore();
    await writer.write(["restored"]);
    await settle(options, old!);
    await assertRead(reader, old, /lost its latest/, ["restored"]);

    await writerDriver.remove!(options, stageOf());
    await rejection(writer.write(["new"]), Code.Unavailable);
    await writer.write(["new"]);
    await settle(options, old!);
    await assertRead(reader, old, /was deleted/, ["new"]);
  },
);

test(
  "buffer reports a lost stream before its first record is settled, but no move or changed setting",
  async (server, options) => {
    await using writer = await openSink(writerDriver, options);
    await using reader = await openReader(readerDriver, options);
    await using reading = new Reading(reader);
    const start = await reading.next();
    await writer.write(["a"]);
    await server.restart();
    await server.use(({ manager }) =>
      manager.streams.update("orders", { description: "edited" })
    );
    await server.restart();
    const [drained] = await assertRead(reader, start, "no gap", ["a"]);

    const moved = { ...options, stream: "moved" };
    await using otherWriter = await openSink(writerDriver, moved);
    await otherWriter.write(["b"]);
    await using otherReader = await openReader(readerDriver, moved);
    await assertRead(otherReader, drained, "no gap", ["b"]);

    await writerDriver.remove!(options, stageOf());
    await using afterLoss = new Reading(reader, start.cursor);
    await assertRejects(() => afterLoss.next());
    assertMatch(afterLoss.gaps[0]!.what, /Acked records .* may be lost/);
  },
);

test(
  "buffer logs that the server has dropped the end of a damaged file",
  async (server, options) => {
    const stage = stageOf();
    await using writer = await openSink(writerDriver, options, stage);
    for (const text of ["first", "second", "third"]) await writer.write([text]);
    await server.kill();
    const path = `${server.folder}/data/jetstream/$G/streams/orders/msgs/1.blk`;
    const bytes = await Deno.readFile(path);
    bytes[Buffer.from(bytes).indexOf("second")] = 0;
    await Deno.writeFile(path, bytes);
    await server.restart();
    for (const text of ["fourth", "fifth"]) await writer.write([text]);
    assertEquals(stage.logged.length, 1);
    assertMatch(stage.logged[0]!, /may be lost.*from: 2,\s+to: 3/s);
    await using reader = await openReader(readerDriver, options);
    assertEquals(payloadsOf(await readAfter(reader, undefined, 3)), [
      "first",
      "fourth",
      "fifth",
    ]);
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
    assertMatch(await refusal({}, "other"), /belongs to pipeline "test"/);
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

test(
  "buffer reports a purge of unsettled records, if it gets the same cursor twice",
  async (server, options) => {
    await using writer = await openSink(writerDriver, options);
    await writer.write(["a", "b"]);
    await using reader = await openReader(readerDriver, options);
    await using reading = new Reading(reader);
    await reading.next();
    const before = await reading.next();
    await assertRead(reader, before, "no gap", ["a", "b"]);
    await server.use(({ manager }) => manager.streams.purge("orders"));
    await writer.write(["c"]);
    await assertRejects(() => readAfter(reader, before, 1), Error, "has ended");
    await assertRead(reader, before, /was purged/, ["c"]);
  },
);

test(
  "buffer reports a purge under a read that is held back, but not its own deletions",
  async (server, base) => {
    const options = { ...base, partitions: 2 };
    await using writer = await openSink(writerDriver, options);
    const write = (key: string, text: string) =>
      writer.write([{ key: bytesOf(key), payload: bytesOf(text) }]);
    await using reader = await openReader(readerDriver, options);
    await using reading = new Reading(reader);
    await write("a", "settled");
    await reader.stored!(0, (await reading.take(1))[0]!.cursor);
    await write("c", "other");
    await settle(options, (await readAfter(reader, undefined, 1, 1))[0]!, 1);
    await until(async () => (await server.state("orders")).messages === 0);
    await reading.idle();

    // One pull takes only a part of these.
    const large = "x".repeat(90_000);
    for (const n of numbers(30)) await write("a", n + large);
    await reading.take(1);
    assertEquals(reading.gaps, []);
    await server.use(({ manager }) => manager.streams.purge("orders"));
    await write("a", "new");
    while (payloadsOf(await reading.take(1))[0] !== "new");
    assertEquals(reading.gaps.length, 1);
    assertMatch(reading.gaps[0]!.what, /was purged/);

    // The other partition keeps the oldest message, and its idle pull holds the read back.
    await write("c", "kept");
    for (const n of numbers(30)) await write("a", n + large);
    await reading.take(2);
    await using other = new Reading(reader, undefined, 1);
    await other.take(1);
    await other.idle();
    const filter = subjectOf("orders", "stage", 0);
    await server.use(({ manager }) =>
      manager.streams.purge("orders", { filter })
    );
    await write("a", "last");
    while (payloadsOf(await reading.take(1))[0] !== "last");
    assertEquals(reading.gaps.length, 2);
  },
);

test(
  "buffer reports no gap if its drained stream was deleted by hand",
  async (_, options) => {
    await using writer = await openSink(writerDriver, options);
    await writer.write(["a"]);
    await using reader = await openReader(readerDriver, options);
    const [last] = await readAfter(reader, undefined, 1);
    const drained = { ...options, drain: true };
    await using drainer = await openReader(readerDriver, drained);
    await using reading = new Reading(drainer, last!.cursor);
    const end = await reading.next();
    await writerDriver.remove!(options, stageOf());

    await using again = await openSink(writerDriver, options);
    await again.write(["b"]);
    await assertRead(reader, end, "no gap", ["b"]);
    await assertRead(drainer, last, /was deleted/, ["b"]);
  },
);

test("buffer shows that it works while it is idle", async (_, options) => {
  await using reader = await openReader(readerDriver, options);
  await using reading = new Reading(reader);
  await reading.next();
  await reading.idle();
});
