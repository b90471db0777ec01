import { assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { Outcome } from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import type { SourceSession } from "../../../../../lib/core/flow/admission/source_session.ts";
import {
  pushAnswersBytesMax,
  PushReceiver,
  type PushWire,
} from "../../../../../lib/router/handlers/source/push_receiver.ts";
import { batches, straight } from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import { writesAll } from "../../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../../fixtures/flow/world_source.ts";
import { Feed } from "../../../../fixtures/net/feed.ts";
import { recordBatchMessage } from "../../../../fixtures/wire/record_messages.ts";

/** Messages are plain batches. Only the number of answers matters. */
const wire: PushWire = {
  batchIn: ({ length }) => ({ start: 0, end: length }),
  notesIn: () => ({ producerId: "", givenUp: [] }),
  acked: () => new Uint8Array(1),
  granted: () => new Uint8Array(0),
  pressed: () => new Uint8Array(0),
};

/** A push stream into a flow with room for ten records, and a sink that takes 50 ms. */
class Pushed {
  readonly world = new FlowWorld({ sourceRecordsMax: 10 });
  readonly requests = new Feed<Uint8Array>();
  readonly stream: PushReceiver;
  session!: SourceSession;

  constructor(messages: PushWire = wire) {
    const { flow } = this.world;
    this.world.serve(
      "archive",
      (records) => ({ ...writesAll(records), afterMs: 50 }),
    );
    flow.setPipeline(straight(batches(10, 0)));
    this.stream = new PushReceiver(
      messages,
      (listener) => this.session = flow.openSource(listener),
      this.requests,
      new AbortController(),
    );
    this.session.traits = { replays: true };
  }

  push(from: number, to: number): void {
    this.requests.push(
      recordBatchMessage.encode({ records: orders(from, to) }),
    );
  }

  /** Advances time until `holds`. */
  async until(holds: () => boolean, stepMs = 10): Promise<void> {
    while (!holds()) {
      this.world.time.pass(stepMs);
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
}

Deno.test("PushReceiver reads only while there is room, and ends once all records are acked", async () => {
  const pushed = new Pushed();
  const { counters } = pushed.world.flow;
  for (let n = 0; n < 5; n++) pushed.push(10 * n + 1, 10 * n + 10);
  pushed.requests.end();
  let over = false;
  const reading = Array.fromAsync(pushed.stream.answers).then((answers) => {
    over = true;
    return answers.filter(({ length }) => length > 0);
  });
  await pushed.until(() => over);
  assertEquals([counters.accepted, counters.rejected], [50, 0]);
  assertEquals((await reading).length, 5);
  pushed.stream.close();
  await pushed.world.flow.close();
});

Deno.test("PushReceiver stops reading while its source does not read the answers", async () => {
  const world = new FlowWorld();
  const messages = 20;
  let read = 0;
  async function* requests() {
    for (; read < messages; read++) {
      yield await Promise.resolve(new Uint8Array(0));
    }
  }
  // Empty batches are answered at once.
  const stream = new PushReceiver(
    { ...wire, acked: () => new Uint8Array(pushAnswersBytesMax / 4) },
    (listener) => world.flow.openSource(listener),
    requests(),
    new AbortController(),
  );
  for (let turn = 0; turn < 100; turn++) {
    await new Promise((resolve) => setImmediate(resolve));
  }
  assertEquals(
    read,
    3,
    "the answer to the fourth message fills the queue",
  );
  const answers = await Array.fromAsync(stream.answers);
  assertEquals(answers.filter(({ length }) => length > 0).length, messages);
  assertEquals([read, stream.answers.bytes], [messages, 0]);
  stream.close();
  await world.flow.close();
});

Deno.test("PushReceiver.close() ends its session, also while a batch waits for room", async () => {
  const pushed = new Pushed();
  pushed.push(1, 10);
  await pushed.until(() => pushed.session.isWaiting, 0);
  pushed.stream.close();
  assertEquals(pushed.session.isWaiting, false);
  // Queued answers are still sent, and nothing else is waited for.
  await Array.fromAsync(pushed.stream.answers);
  await pushed.world.flow.close();
});

/** Answers with the outcome of each record. */
const outcomes: PushWire = {
  ...wire,
  acked: ({ fresh, freshCount, outcomes }) =>
    Uint8Array.from(fresh.slice(0, freshCount), (place) => outcomes[place]!),
};

Deno.test("PushReceiver answers refused records once the cluster holds back the offset, and others at once", async () => {
  const pushed = new Pushed(outcomes);
  const { world, requests, stream } = pushed;
  const heard: number[][] = [];
  const reading = (async () => {
    for await (const answer of stream.answers) {
      if (answer.length > 0) heard.push([...answer]);
    }
  })();
  pushed.push(1, 4);
  await pushed.until(() => heard.length === 1);
  pushed.push(5, 5);
  const pushMixed = (): void => {
    const other = order(5, { key: Uint8Array.of(1) });
    requests.push(recordBatchMessage.encode({ records: [other, order(4)] }));
  };
  pushMixed();
  await pushed.until(() => heard.length === 2, 0);
  assertEquals(heard[1], [Outcome.Duplicate]);
  assertEquals(world.holds.size, 0);
  await pushed.until(() => heard.length === 3, 1);
  assertEquals(heard[2], [Outcome.Rejected]);
  assertEquals(world.holds.get("orders/0"), { first: 5n, last: 5n });
  // The cluster already has this hold.
  pushMixed();
  await pushed.until(() => heard.length === 4, 0);
  assertEquals(heard[3], [Outcome.Rejected, Outcome.Duplicate]);
  requests.end();
  await pushed.until(() => heard.length === 5);
  await reading;
  stream.close();
  await world.flow.close();
});

Deno.test("PushReceiver ends the stream if records are refused while the cluster has no majority", async () => {
  const pushed = new Pushed(outcomes);
  const { world, stream } = pushed;
  world.commitRefused = Code.Unavailable;
  pushed.push(1, 4);
  const answers = stream.answers[Symbol.asyncIterator]();
  const next = async (): Promise<readonly number[]> => {
    for (;;) {
      const { value } = await answers.next();
      if (value?.length !== 0) return [...value ?? []];
    }
  };
  const accepted = next();
  await pushed.until(() => world.flow.counters.accepted === 4);
  assertEquals(await accepted, Array(4).fill(Outcome.Accepted));
  void world.flow.removePipeline("orders");
  pushed.push(5, 6);
  const ended = assertRejects(next, ConveyorError, "Cannot refuse records");
  let isOver = false;
  void ended.then(() => isOver = true);
  await pushed.until(() => isOver);
  assertEquals((await ended).code, Code.Unavailable);
  stream.close();
  await world.flow.close();
});
