/** Goal: an ack means that a flush has covered the record. Method: a sink holds records, and loses them if its flush fails. */
import { assertEquals, assertRejects } from "@std/assert";
import { setImmediate as turn } from "node:timers/promises";
import { SinkClient } from "@conveyor/grpc";
import {
  type FunctionRecord,
  serveSink,
  testRecord,
} from "@conveyor/grpc/connector";
import { kitLine, local } from "../../fixtures/routers/kit_line.ts";
import { responseIn } from "../../fixtures/services/write_response.ts";
import { until } from "../../fixtures/time/until.ts";

class HoldingSink {
  readonly stored: string[] = [];
  held: string[] = [];
  failures = 0;
  /** The write of the record "slow" waits for it. */
  readonly release = Promise.withResolvers<void>();

  async write({ text }: FunctionRecord): Promise<void> {
    this.held.push(text);
    if (text === "slow") await this.release.promise;
  }

  /** Empties its list last, so a write during the flush would be lost. */
  async flush(): Promise<number> {
    const part = [...this.held];
    for (let i = 0; i < 5; i++) await turn();
    this.held = [];
    if (this.failures-- > 0) throw new Error("disk");
    this.stored.push(...part);
    return part.length;
  }
}

const texts = Array.from({ length: 100 }, (_, n) => `${n}`);
const batchOf = (text: string) => ({ records: [testRecord({ text })] });

Deno.test("a router acks only stored records, and waits while the flush fails", async () => {
  const sink = new HoldingSink();
  await using line = await kitLine({ sink: await serveSink(sink, local) });
  sink.failures = 3;
  await line.push("first");
  await line.push(...texts);
  assertEquals([sink.stored, await line.letters()], [["first", ...texts], []]);
});

Deno.test("a record that the flush blames becomes a dead letter, and the others pass", async () => {
  const held: string[] = [];
  const stored: string[] = [];
  await using line = await kitLine({
    sink: await serveSink({
      write: ({ text }) => held.push(text),
      flush() {
        const part = held.splice(0);
        if (!part.includes("bad")) return stored.push(...part);
        throw Object.assign(new Error("too long"), { permanent: true });
      },
    }, local),
  });
  await line.source.push(
    texts.toSpliced(50, 0, "bad").map((text) => ({ key: text, text })),
  );
  assertEquals(new Set(stored), new Set(texts));
  assertEquals((await line.letters()).length, 1);
});

Deno.test("concurrent calls are stored at their acks, and a later flush counts their records", async () => {
  const sink = new HoldingSink();
  await using server = await serveSink(sink, local);
  await using client = await SinkClient.connect(server.url, "s");
  const calls = [];
  for (const text of texts) {
    calls.push(
      client.writeBatch(batchOf(text)).then(() =>
        sink.stored.filter((each) => each === text)
      ),
    );
    await turn();
  }
  assertEquals((await Promise.all(calls)).flat(), texts);
  assertEquals((await client.flush()).flushedRecords, 100n);
  assertEquals((await client.flush()).flushedRecords, 0n);
});

Deno.test("a record of a stream is stored at its result", async () => {
  const sink = new HoldingSink();
  await using server = await serveSink(sink, local);
  await using client = await SinkClient.connect(server.url, "s");
  const records = texts.map((text) =>
    testRecord({ text, id: { sequenceNumber: BigInt(text) } })
  );
  const atResult = await Array.fromAsync(
    client.writeStream(records),
    (_, n) => sink.stored[n],
  );
  assertEquals(atResult, texts);
});

Deno.test("a failed flush also fails the other callers whose records it took", async () => {
  const sink = new HoldingSink();
  await using server = await serveSink(sink, { ...local, onError: () => {} });
  await using client = await SinkClient.connect(server.url, "s");
  await client.writeBatch(batchOf("no ack"), { requireAck: false });
  const slow = client.writeBatch(batchOf("slow")).catch(responseIn);
  await until(() => sink.held.length === 2);
  sink.failures = 1;
  const fast = await client.writeBatch(batchOf("fast")).catch(responseIn);
  sink.release.resolve();
  for (const { results: [result] } of [fast, await slow]) {
    assertEquals([result!.success, result!.retryable], [false, true]);
  }
  await assertRejects(() => client.flush());
  assertEquals(sink.stored, []);
});

Deno.test("a sink that closes flushes before its last ack", async () => {
  const sink = new HoldingSink();
  const server = await serveSink(sink, local);
  await using line = await kitLine({ sink: server });
  const pushed = line.push("slow");
  await until(() => sink.held.length > 0);
  void server.close();
  sink.release.resolve();
  await pushed;
  assertEquals(sink.stored, ["slow"]);
});

Deno.test("a sink that closes flushes the records that needed no ack", async () => {
  const sink = new HoldingSink();
  const server = await serveSink(sink, local);
  await using client = await SinkClient.connect(server.url, "s");
  await client.writeBatch(batchOf("last"), { requireAck: false });
  await server.close();
  await server.finished;
  assertEquals(sink.stored, ["last"]);
});
