import { assert, assertEquals, assertFalse } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { Fence } from "../../../../../lib/core/flow/acks/fence.ts";
import { Watch } from "../../../../../lib/core/flow/acks/watch.ts";
import { pullBeginMs } from "../../../../../lib/core/limits.ts";
import { withStages } from "../../../../../lib/core/topology/pipeline.ts";
import type { CompiledPipeline } from "../../../../../lib/core/topology/types.ts";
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

/** A stream whose lease ends after `leaseMs`. `doubts` gets the wait of each call that may be late. */
function fenced(world: FlowWorld, leaseMs = Infinity) {
  const untilMs = world.time.monotonicMs() + leaseMs, doubts: number[] = [];
  const watch = new Watch("calls", { bytes: Infinity });
  const fence = new Fence({
    id: "a",
    leftMs: () => untilMs - world.time.monotonicMs(),
  }, {
    watchFor: (waitMs) => {
      doubts.push(waitMs);
      return watch;
    },
    acksWait: () => {},
  });
  return {
    fence,
    doubts,
    watch,
    source: world.source({ sourceId: "orders", batchRecords: 100, fence }),
  };
}

/** Its sink replaces records by these parts. */
function replacing(
  pipeline: CompiledPipeline,
  parts = ["source_id"],
  from: "stage" | "connector" | "guess" = "stage",
): CompiledPipeline {
  const targetKey = { parts, from };
  return withStages(
    pipeline,
    (stage) => stage.kind === "sink" ? { ...stage, targetKey } : stage,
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
  assertEquals(
    [moved.source.acks, moved.fence.records, world.letters],
    [[], 0, []],
  );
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

Deno.test("Fence doubts a call with keys that its target can apply late", async () => {
  const doubtsOf = async (
    first: ReturnType<Service>,
    leaseMs = Infinity,
    parts?: string[],
  ) => {
    const world = new FlowWorld();
    let calls = 0;
    world.serve(
      "archive",
      (records) => ({ ...writesAll(records), ...++calls === 1 && first }),
    );
    world.flow.setPipeline(replacing(straight(), parts));
    const { fence, source, doubts } = fenced(world, leaseMs);
    source.push(orders(1, 1));
    world.time.pass(60_000);
    assertFalse(fence.hasOpenCalls);
    assertEquals(world.letters, []);
    await world.flow.close();
    return doubts;
  };
  const slow = { afterMs: 1_000 }, error = Code.Unavailable;
  assertEquals(await doubtsOf(slow), []);
  assertEquals(await doubtsOf(slow, 1_100 - pullBeginMs), []);
  assertEquals(await doubtsOf(slow, 500), [0]);
  assertEquals(await doubtsOf({ status: WriteStatus.Pending }), []);
  const refusal = { error: Code.ResourceExhausted, ...slow };
  assertEquals(await doubtsOf(refusal), []);
  assertEquals(await doubtsOf(refusal, 500), [30_000]);
  assertEquals(await doubtsOf({ error, afterMs: 30_000 }), [30_000]);
  assertEquals(await doubtsOf({ error, noAnswer: "unsent" }), []);
  for (const noAnswer of ["lost", "proxy"] as const) {
    assertEquals(await doubtsOf({ error, noAnswer }), [30_000]);
    assertEquals(
      await doubtsOf({ error, noAnswer }, Infinity, ["metadata.a"]),
      [],
    );
  }
});

Deno.test("A proxy's failure or UNAVAILABLE gets a repair only at a target that surely replaces, whatever its words", async () => {
  const outcomeOf = async (
    first: ReturnType<Service>,
    from: Parameters<typeof replacing>[2],
  ) => {
    const world = new FlowWorld();
    let calls = 0;
    world.serve(
      "archive",
      (records) => ++calls === 1 ? first : writesAll(records),
    );
    world.flow.setPipeline(replacing(straight(), ["source_id"], from));
    const { source, doubts } = fenced(world);
    source.push(orders(1, 1));
    world.time.pass(60_000);
    await world.flow.close();
    const warns = world.warnings.some(({ message }) =>
      /"replaces_by".*for a repair/.test(`${message}`)
    );
    return [doubts.length > 0 && "repair", warns && "warning"].filter(Boolean)
      .join();
  };
  const error = Code.Unavailable, metadata = { server: ["envoy"] };
  for (
    const message of [
      "",
      "no healthy upstream",
      "reset reason: remote connection failure",
      "RST_STREAM",
    ]
  ) {
    for (
      const [status, ifSure, ifAssumed] of [
        [{ error }, "repair", ""],
        [{ error: Code.Internal }, "repair", ""],
        [{ error, metadata }, "repair", "warning"],
        [{ error, noAnswer: "proxy" }, "repair", "warning"],
        [{ error, noAnswer: "lost" }, "repair", "repair"],
        [{ error: Code.DeadlineExceeded }, "repair", "repair"],
        [{ error, noAnswer: "unsent" }, "", ""],
        [{ error: Code.Unknown, metadata }, "", ""],
      ] as const
    ) {
      const first = { ...status, message };
      assertEquals(
        [
          await outcomeOf(first, "stage"),
          await outcomeOf(first, "connector"),
          await outcomeOf(first, "guess"),
        ],
        [ifSure, ifSure, ifAssumed],
        JSON.stringify(first),
      );
    }
  }
});

Deno.test("Flow counts the repeats of a write that has timed out, and warns if no fence watches it", async () => {
  for (const isPushed of [true, false]) {
    const world = new FlowWorld();
    let calls = 0;
    world.serve(
      "archive",
      (records) =>
        ++calls <= 2
          ? { error: Code.DeadlineExceeded, afterMs: 30_000 }
          : writesAll(records),
    );
    const pipeline = replacing(straight());
    world.flow.setPipeline(pipeline);
    const source = isPushed ? world.source() : fenced(world).source;
    source.push(orders(1, 1));
    world.time.pass(120_000);
    assertEquals(source.outcomes(), ["Accepted"]);
    const { stages } = world.flow.report(pipeline.id)!;
    assertEquals([...stages.values()].map(({ repeated }) => repeated), [0, 2]);
    assertEquals(
      world.warnings.filter(({ message }) => /got no answer/.test(`${message}`))
        .map(({ writes }) => writes),
      isPushed ? [1] : [],
    );
    await world.flow.close();
  }
});
