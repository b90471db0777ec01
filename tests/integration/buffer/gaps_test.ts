/** The buffer notices a stream that has lost messages. */
import { Buffer } from "node:buffer";
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { subjectOf } from "../../../lib/connectors/jetstream/subjects.ts";
import { driver as writerDriver } from "../../../lib/connectors/jetstream/sink.ts";
import { driver as readerDriver } from "../../../lib/connectors/jetstream/source.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  Reading,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import {
  assertRead,
  numbers,
  openReader,
  payloadsOf,
  readAfter,
} from "../../fixtures/drivers/open_reader.ts";
import { until } from "../../fixtures/time/until.ts";
import { settle, test } from "./trial.ts";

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
    assertEquals(stage.omitted, ["lost_buffer"]);
    await using reader = await openReader(readerDriver, options);
    assertEquals(payloadsOf(await readAfter(reader, undefined, 3)), [
      "first",
      "fourth",
      "fifth",
    ]);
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
