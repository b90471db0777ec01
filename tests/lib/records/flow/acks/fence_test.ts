import { assert, assertEquals, assertFalse } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { Fence } from "../../../../../lib/records/flow/acks/fence.ts";
import { pullBeginMs } from "../../../../../lib/records/limits.ts";
import { withStages } from "../../../../../lib/records/pipeline/pipeline.ts";
import type { CompiledPipeline } from "../../../../../lib/records/pipeline/types.ts";
import { WriteStatus } from "../../../../../proto/messages/sink.ts";
import {
  batches,
  straight,
  through,
} from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import {
  passesOn,
  type Service,
  writesAll,
} from "../../../../fixtures/flow/world_services.ts";
import { orders } from "../../../../fixtures/flow/world_source.ts";

/** A stream whose lease ends after `leaseMs`. */
function fenced(world: FlowWorld, leaseMs = Infinity) {
  const untilMs = world.time.monotonicMs() + leaseMs;
  const overtaken: string[] = [];
  const fence = new Fence({
    id: "a",
    leftMs: () => untilMs - world.time.monotonicMs(),
  }, ({ id }) => overtaken.push(id));
  return {
    fence,
    overtaken,
    source: world.source({ sourceId: "orders", batchRecords: 100, fence }),
  };
}

function fearing(pipeline: CompiledPipeline): CompiledPipeline {
  return withStages(
    pipeline,
    (stage) => ({ ...stage, fearsLateWrites: stage.kind === "sink" }),
  );
}

Deno.test("Flow withdraws the records of a closed fence from queues, calls and retries, and keeps all others", async () => {
  const world = new FlowWorld();
  let isDown = true;
  world.serve(
    "enrich",
    (records) => ({ ...passesOn(records), afterMs: 1_000 }),
  );
  world.serve(
    "archive",
    (records) =>
      isDown
        ? { error: Code.Unavailable, noAnswer: "unsent" }
        : writesAll(records),
  );
  world.flow.setPipeline(through("transform", batches(3), batches(3)));
  const moved = fenced(world), kept = fenced(world);
  for (const n of [1, 3, 5, 7]) {
    moved.source.push(orders(n, n + 1));
    kept.source.push(orders(100 + n, 100 + n, { partition: 1 }));
  }
  world.time.pass(2_500);
  moved.fence.close();
  world.flow.withdraw();
  assert(moved.fence.hasOpenCalls);
  assertEquals(moved.fence.records, 2);
  const before = world.callsOf("archive").length;
  isDown = false;
  world.time.pass(60_000);
  assertEquals(world.sequencesOf("archive").slice(before).flat(), [
    101,
    103,
    105,
    107,
  ]);
  assertEquals(kept.source.outcomes(), Array(4).fill("Accepted"));
  assertEquals([moved.source.acks, moved.fence.records, world.letters], [
    [],
    0,
    [],
  ]);
  assertEquals([...world.committed], [["orders/1", 107n]]);
  assertEquals(world.flow.inFlight.bytes, 0);
  await world.flow.close();
});

Deno.test("Flow makes no call after the end of a lease, although nothing has told it", async () => {
  const world = new FlowWorld();
  world.serve(
    "archive",
    (records) => ({ ...writesAll(records), afterMs: 100 }),
  );
  world.flow.setPipeline(straight(batches(1)));
  const { fence, source } = fenced(world, 250);
  source.push(orders(1, 10));
  world.time.pass(5_000);
  assertEquals(world.sequencesOf("archive").flat(), [1, 2, 3]);
  assertEquals([source.acks.length, fence.records], [2, 0]);
  await world.flow.close();
});

Deno.test("Flow takes the records of a partition that comes back in their order, and has no old trouble", async () => {
  const world = new FlowWorld();
  world.flow.setPipeline(straight());
  const first = fenced(world);
  first.source.push(orders(1, 5));
  world.time.pass(5_000);
  assertEquals(world.flow.troubledIds, ["orders"]);
  first.fence.close();
  world.flow.withdraw();
  assertEquals(world.flow.troubledIds, []);
  world.serve("archive", writesAll);
  fenced(world).source.push(orders(1, 8));
  world.time.pass(5_000);
  assertEquals(world.sequencesOf("archive").flat(), [1, 2, 3, 4, 5, 6, 7, 8]);
  assertEquals([...world.committed], [["orders/0", 8n]]);
  await world.flow.close();
});

Deno.test("Fence knows whether a write may be late", async () => {
  const lateWrite = async (
    service: Service,
    leaseMs: number,
    exactlyOnce = false,
  ) => {
    const world = new FlowWorld();
    world.serve("archive", service, { exactlyOnce });
    world.flow.setPipeline(fearing(straight()));
    const { fence, source } = fenced(world, leaseMs);
    source.push(orders(1, 1));
    world.time.pass(100);
    fence.close();
    world.time.pass(60_000);
    assertFalse(fence.hasOpenCalls);
    assertEquals(world.letters, []);
    await world.flow.close();
    return fence.lateWrite;
  };
  const slow: Service = (records) => ({
    ...writesAll(records),
    afterMs: 1_000,
  });
  assertEquals(await lateWrite(slow, Infinity), undefined);
  assertEquals(await lateWrite(slow, 1_100 - pullBeginMs), undefined);
  assertEquals(await lateWrite(slow, 500), "answered");
  assertEquals(await lateWrite(slow, 500, true), undefined);
  const pending: Service = (records) => ({
    ...writesAll(records),
    status: WriteStatus.Pending,
  });
  assertEquals(await lateWrite(pending, Infinity), undefined);
  const fails = (afterMs: number): Service => () => ({
    error: Code.Internal,
    afterMs,
  });
  assertEquals(await lateWrite(fails(1_000), Infinity), undefined);
  assertEquals(await lateWrite(fails(1_000), 500), "unanswered");
  assertEquals(await lateWrite(fails(30_000), Infinity), "unanswered");
});

Deno.test("Fence reports once that a call has overtaken calls that their service may still apply", async () => {
  const overtakenAfter = async (failure: ReturnType<Service>) => {
    const world = new FlowWorld();
    let calls = 0;
    world.serve(
      "archive",
      (records) => ++calls <= 2 ? failure : writesAll(records),
    );
    world.flow.setPipeline(fearing(straight(batches(1))));
    const { fence, source, overtaken } = fenced(world);
    source.push(orders(1, 3));
    world.time.pass(120_000);
    assertEquals([fence.records, fence.lateWrite], [0, undefined]);
    await world.flow.close();
    return overtaken.length;
  };
  const error = Code.Unavailable;
  assertEquals(await overtakenAfter({ error, afterMs: 30_000 }), 1);
  assertEquals(await overtakenAfter({ error, noAnswer: "lost" }), 1);
  assertEquals(await overtakenAfter({ error, noAnswer: "proxy" }), 1);
  assertEquals(await overtakenAfter({ error, noAnswer: "unsent" }), 0);
  assertEquals(await overtakenAfter({ error }), 0);
});

Deno.test("Fence keeps a write without an answer although another lane gets one after the move", () => {
  const fence = new Fence({ id: "a", leftMs: () => 1 });
  const call = { writer: straight().stages.at(-1)!, cancel: undefined };
  fence.close();
  fence.callEnded(call, "unanswered");
  fence.callEnded(call, "answered");
  assertEquals(fence.lateWrite, "unanswered");
});

Deno.test("Fence has an open call until a sink has flushed its pending records", async () => {
  const world = new FlowWorld();
  world.serve(
    "archive",
    (records) => ({ ...writesAll(records), status: WriteStatus.Pending }),
    { flushes: [false] },
  );
  world.flow.setPipeline(fearing(straight()));
  const { fence, source } = fenced(world);
  source.push(orders(1, 1));
  assert(world.time.runUntil(() => world.flushCalls === 1, 1_000));
  fence.close();
  assert(fence.hasOpenCalls);
  world.time.pass(60_000);
  assertEquals([fence.hasOpenCalls, fence.records, fence.lateWrite], [
    false,
    0,
    "unanswered",
  ]);
  assertEquals(world.sequencesOf("archive"), [[1]]);
  await world.flow.close();
});

Deno.test("Flow warns of a write that has timed out, unless the sink drops repeats", async () => {
  for (const exactlyOnce of [false, true]) {
    const world = new FlowWorld();
    let calls = 0;
    world.serve(
      "archive",
      (records) =>
        ++calls <= 2
          ? { error: Code.DeadlineExceeded, afterMs: 30_000 }
          : writesAll(records),
      { exactlyOnce },
    );
    world.flow.setPipeline(fearing(straight()));
    const { source } = fenced(world);
    source.push(orders(1, 1));
    world.time.pass(120_000);
    assertEquals(source.outcomes(), ["Accepted"]);
    assertEquals(
      world.warnings.filter(({ message }) => /got no answer/.test(`${message}`))
        .map(({ writes }) => writes),
      exactlyOnce ? [] : [1],
    );
    await world.flow.close();
  }
});
