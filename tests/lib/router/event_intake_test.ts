import {
  assert,
  assertEquals,
  assertStringIncludes,
  assertThrows,
} from "@std/assert";
import { keepBuffer } from "../../../lib/base/byte_pool.ts";
import { pooledBytesMin } from "../../../lib/base/limits.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { nextTurn } from "../../../lib/base/pause.ts";
import type { FlowOptions } from "../../../lib/core/flow/flow_options.ts";
import { freshPartitionKeptMs } from "../../../lib/core/limits.ts";
import { EventIntake } from "../../../lib/router/handlers/source/events/event_intake.ts";
import { readEvents } from "../../../lib/router/handlers/source/events/event_request.ts";
import { WaitingRoom } from "../../../lib/router/handlers/source/events/waiting_room.ts";
import { waitingPushBytesMax } from "../../../lib/router/limits.ts";
import { pushService } from "../../../proto/services.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { retries, straight } from "../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../fixtures/flow/flow_world.ts";
import { edge, stage } from "../../fixtures/flow/pipelines.ts";
import { writesAll } from "../../fixtures/flow/world_services.ts";

const { request } = pushService.methods.push;
const texts = (length: number) => Array.from({ length }, (_, at) => `${at}`);

/** The sink answers only while `finish` passes time. */
function start(options: FlowOptions = {}) {
  const world = new FlowWorld(options);
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const intake = new EventIntake(world.flow);
  return {
    world,
    push(all: readonly string[], signal = new AbortController().signal) {
      const events = all.map((text) => ({ text }));
      return intake.push(
        readEvents(request.encode({ sourceId: "orders", events })),
        signal,
      );
    },
    async finish<T>(work: Promise<T>): Promise<T> {
      await nextTurn();
      while (world.flow.inFlight.records > 0) {
        world.time.pass(20);
        await nextTurn();
      }
      return await work;
    },
    stored: () =>
      world.callsOf("archive").flatMap(({ records }) => records)
        .map(({ payload }) => new TextDecoder().decode(payload)),
    [Symbol.asyncDispose]: () => world.flow.close(),
  };
}

Deno.test("thousands of calls wait in order, share one partition, and leave nothing behind", async () => {
  await using at = start({ creditWindowRecords: 100 });
  const { flow, time, commits } = at.world;
  const calls = Promise.all(texts(3_000).map((text) => at.push([text])));
  await nextTurn();
  assertEquals(flow.inFlight.records, 100);
  await at.finish(calls);
  for (const text of texts(50)) await at.finish(at.push([text]));
  assertEquals(at.stored(), [...texts(3_000), ...texts(50)]);
  assertEquals(flow.inFlight, { records: 0, bytes: 0, partitions: 1 });
  time.pass(2 * freshPartitionKeptMs);
  assertEquals(flow.inFlight.partitions, 0, "an open session would keep it");
  assertEquals(commits, []);
});

Deno.test("cancelled calls that wait free their room, and never arrive", async () => {
  await using at = start({ creditWindowRecords: 2 });
  const large = "x".repeat(waitingPushBytesMax / 64);
  for (const text of ["0", "1", ...Array(40).fill(large)]) {
    const caller = new AbortController();
    const call = at.push([text], caller.signal);
    await nextTurn();
    caller.abort();
    await rejection(call, Code.Canceled);
  }
  await at.finish(at.push(["2"]));
  assertEquals(at.stored(), texts(3));
});

Deno.test("a stuck source leaves waiting room to the others", () => {
  const room = new WaitingRoom();
  const leave = room.enter("stuck", waitingPushBytesMax / 2);
  assertThrows(() => room.enter("stuck", 1), ConveyorError, "too many wait");
  room.enter("other", 1);
  leave();
  room.enter("stuck", 1);
});

Deno.test("a call with more events than the buffer holds arrives whole", async () => {
  await using at = start({ bufferRecordsMax: 10 });
  assertEquals(await at.finish(at.push(texts(42))), { settled: 42 });
  assertEquals(at.stored(), texts(42));
});

Deno.test("a rejected event fails its own call, and later calls arrive", async () => {
  await using at = start({ bufferBytesMax: 10_000, creditWindowRecords: 1 });
  const { flow, holds } = at.world;
  await rejection(at.push(["x".repeat(20_000)]), Code.InvalidArgument);
  await rejection(at.push(texts(1_000)), Code.InvalidArgument);
  const inFlight = rejection(at.push(["in flight"]), Code.Unavailable);
  const waiting = rejection(at.push(["waiting"]), Code.FailedPrecondition);
  void flow.removePipeline("orders");
  flow.giveUpPipeline("orders");
  await at.finish(Promise.all([inFlight, waiting]));
  flow.setPipeline(straight());
  await at.finish(at.push(["later"]));
  assertEquals(at.stored().at(-1), "later");
  assertEquals(holds.size, 0);
});

Deno.test("a drain answers the calls in flight, and sends the others away", async () => {
  await using at = start({ creditWindowRecords: 1 });
  const calls = [at.push(["0"]), rejection(at.push(["1"]), Code.Unavailable)];
  await nextTurn();
  await at.finish(Promise.all([...calls, at.world.flow.drain()]));
  await rejection(at.push(["2"]), Code.Unavailable);
  assertEquals(at.stored(), ["0"]);
});

Deno.test("readEvents() names what is wrong with a request", () => {
  const both = { text: "a", payload: Uint8Array.of(1) };
  const wrong = {
    "source_id": request.encode({}),
    "1024 characters": request.encode({ sourceId: "s".repeat(1_025) }),
    "events[1].text": request.encode({ sourceId: "s", events: [{}, both] }),
    "at most 10000": request.encode({ events: Array(10_001).fill({}) }),
    "Cannot read": Uint8Array.of(0x12, 5, 1),
  };
  for (const [said, message] of Object.entries(wrong)) {
    const error = assertThrows(() => readEvents(message), ConveyorError);
    assert(error.code === Code.InvalidArgument, error.message);
    assertStringIncludes(error.message, said);
  }
});

Deno.test("events in reused buffers keep their texts and own keys, through retries at two sinks", async () => {
  await using test = start();
  const { world } = test, decoder = new TextDecoder();
  const sinks = ["fast", "slow"];
  const stored = sinks.map((sink, n) => {
    const byKey = new Map<string, string>();
    let calls = 0;
    world.serve(sink, (records) => {
      if (calls++ % 2 === 0) return { error: Code.Unavailable };
      for (const { id, payload } of records) {
        byKey.set(decoder.decode(id.idempotencyKey), decoder.decode(payload));
      }
      return { ...writesAll(records), afterMs: 1 + 40 * n };
    });
    return byKey;
  });
  world.flow.setPipeline(straight(
    {},
    {
      stages: [
        stage("orders", "source"),
        ...sinks.map((sink) => stage(sink, "sink", retries(9, 10))),
      ],
      edges: sinks.map((sink) => edge("orders", sink)),
    },
  ));
  const all = texts(1_500).map((text) => text.padEnd(400, "."));
  const calls = [];
  let returned = 0;
  for (let at = 0; at < all.length; at += 50) {
    calls.push(test.push(all.slice(at, at + 50)));
    await nextTurn();
    world.time.pass(20);
    for (const buffer of world.released.keys()) {
      if (buffer.byteLength < pooledBytesMin) continue;
      keepBuffer(buffer as ArrayBuffer);
      returned++;
    }
  }
  await test.finish(Promise.all(calls));
  assert(returned > 10, `${returned} buffers`);
  for (const byKey of stored) assertEquals([...byKey.values()], all);
});

Deno.test("calls that arrive together share a call to the sink", async () => {
  await using test = start();
  await test.finish(test.push(["first"]));
  await test.finish(Promise.all(texts(3).map((text) => test.push([text]))));
  const calls = test.world.callsOf("archive");
  assertEquals(calls.map(({ records }) => records.length), [1, 3]);
});
