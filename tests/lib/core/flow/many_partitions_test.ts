/** The flow with more partitions than it has room for. */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import {
  freshPartitionKeptMs,
  freshPartitionMin,
} from "../../../../lib/core/limits.ts";
import { straight } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { writesAll } from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";
import { trimHeap } from "../../../../lib/cli/process/heap_trim.ts";
import { boundsWithin } from "../../../../lib/base/memory_bounds.ts";
import { Sources } from "../../../../lib/core/flow/admission/sources.ts";
import type { FlowContext } from "../../../../lib/core/flow/flow_context.ts";
import { resolveFlowOptions } from "../../../../lib/core/flow/flow_options.ts";

Deno.test("Flow tracks 10,000 partitions separately", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  for (let from = 0; from < 10_000; from += 1_000) {
    source.push(
      Array.from(
        { length: 1_000 },
        (_, i) => order(7, { partition: from + i }),
      ),
    );
    world.time.pass(10);
  }
  assertEquals(source.outcomes().length, 10_000);
  assertEquals(source.outcomes().filter((o) => o !== "Accepted"), []);
  world.time.pass(1_000);
  assertEquals(world.committed.size, 10_000);
  source.push(
    Array.from({ length: 100 }, (_, i) => order(7, { partition: i * 100 })),
  );
  assertEquals(source.outcomes().slice(10_000), Array(100).fill("Duplicate"));
  assertEquals(world.flow.inFlight.records, 0);
  world.flow.close();
});

Deno.test("Flow removes idle partitions to make room, and still recognizes their duplicates", () => {
  const world = new FlowWorld({ partitionsTrackedMax: 100 });
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  for (let partition = 0; partition < 1_000; partition += 50) {
    source.push(
      Array.from(
        { length: 50 },
        (_, i) => order(7, { partition: partition + i }),
      ),
    );
    world.time.pass(1_100);
    assert(world.flow.inFlight.partitions <= 100);
  }
  assertEquals(source.outcomes().filter((o) => o !== "Accepted"), []);
  source.push([order(7, { partition: 3 }), order(8, { partition: 3 })]);
  world.time.pass(20);
  assertEquals(source.outcomes().slice(-2), ["Duplicate", "Accepted"]);
  world.flow.close();
});

Deno.test("Flow removes no partition before its offset is committed", () => {
  for (let ms = 0; ms <= 200; ms += 10) {
    const world = new FlowWorld({ partitionsTrackedMax: 1 });
    world.serve("archive", writesAll);
    world.flow.setPipeline(straight());
    const source = world.source();
    source.push([order(1)]);
    assert(world.time.runUntil(() => source.acks.length === 1));
    world.time.pass(ms);
    assertEquals(world.committed.size, 0);
    world.source().push([order(1, { partition: 1 })]);
    source.push([order(1)]);
    assertEquals(source.acks.at(-1)!.outcome, "Duplicate", `after ${ms} ms`);
    world.flow.close();
  }
});

Deno.test("Flow treats records as new from the number at which their source resumes, even after making room", () => {
  const world = new FlowWorld({ partitionsTrackedMax: 1 });
  world.serve("archive", writesAll);
  const source = world.source();
  source.push([order(1)]);
  world.flow.setPipeline(straight());
  world.time.pass(5_000);
  source.push([order(2)]);
  world.time.pass(2_000);
  source.push([order(1, { partition: 1 })]);
  world.time.pass(2_000);
  assertEquals(source.outcomes(), ["Rejected", "Accepted", "Accepted"]);
  world.flow.resumesAt("orders", 0, 1n);
  source.push(orders(1, 2));
  world.time.pass(2_000);
  assertEquals(source.outcomes().slice(3), ["Accepted", "Accepted"]);
  assertEquals(world.committed.get("orders/0"), 2n);
  world.flow.close();
});

Deno.test("Flow remembers refused records of a partition that was removed to make room", () => {
  const world = new FlowWorld({ partitionsTrackedMax: 2 });
  world.serve("archive", writesAll);
  const source = world.source();
  source.push([order(1), order(3), order(5)]);
  world.flow.setPipeline(straight());
  world.time.pass(5_000);
  source.push([order(5)]);
  for (const partition of [1, 2]) {
    world.time.pass(2_000);
    source.push([order(1, { partition })]);
  }
  world.time.pass(2_000);
  source.push([order(1), order(3)]);
  world.time.pass(2_000);
  assertEquals(source.outcomes().slice(3), Array(5).fill("Accepted"));
  assertEquals(world.committed.get("orders/0"), 5n);
  world.flow.close();
});

Deno.test("Flow lets a batch wait for room for its partitions, and refuses one with too many", () => {
  const world = new FlowWorld({ partitionsTrackedMax: 2 });
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push([0, 1].map((partition) => order(1, { partition })));
  source.push([order(4, { partition: 2 })]);
  assertEquals([source.acks, source.session.mayRead], [[], false]);
  world.time.pass(4_000);
  assertEquals(source.outcomes(), ["Accepted", "Accepted", "Accepted"]);
  assertEquals(world.committed.get("orders/2"), 4n);
  source.push([4, 5, 6].map((partition) => order(1, { partition })));
  assertEquals(source.acks.at(-1)!.reason, "TooManyPartitions");
  world.flow.close();
});

Deno.test("Flow does not remove a partition that the same batch needs", () => {
  const world = new FlowWorld({ partitionsTrackedMax: 3 });
  let afterMs = 5_000;
  world.serve("archive", (records) => ({ ...writesAll(records), afterMs }));
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push([order(1, { partition: 8 }), order(1, { partition: 9 })]);
  world.time.pass(2_000);
  afterMs = 1;
  source.push([order(1), order(1, { partition: 1 })]);
  world.time.pass(1);
  assertEquals([source.acks, source.session.mayRead], [[], false]);
  world.time.pass(9_000);
  assertEquals(source.outcomes(), Array(4).fill("Accepted"));
  world.flow.close();
});

Deno.test("Flow delivers two producers that draw the same fresh partition, and forgets it after them", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const partition = freshPartitionMin;
  for (const producerId of ["ann", "bob"]) {
    const source = world.source();
    source.session.producerId = producerId;
    source.session.traits = { findsNumbers: true, freshPartition: partition };
    for (const _ of ["first", "again"]) {
      source.push([order(1, { partition })]);
      world.time.pass(2 * freshPartitionKeptMs);
    }
    assertEquals(source.outcomes(), ["Accepted", "Duplicate"]);
    source.session.close();
    // Its end does not wait for the offsets of other sources.
    assertEquals(source.session.stored, undefined);
  }
  world.time.pass(2 * freshPartitionKeptMs);
  assertEquals([world.committed.size, world.flow.inFlight.partitions], [0, 0]);
  world.flow.close();
});

/** Pushes the first record of a partition, and ends. Returns the outcome, and a weak reference to the session. */
function visit(
  world: FlowWorld,
  partition: number,
): readonly [string, WeakRef<object>] {
  const source = world.source();
  source.session.producerId = `script ${partition}`;
  source.session.traits = {
    findsNumbers: true,
    freshPartition: partition >= freshPartitionMin ? partition : undefined,
  };
  source.push([order(1, { partition })]);
  world.time.pass(2_000);
  source.session.close();
  return [source.outcomes().join(), new WeakRef(source.session)];
}

Deno.test("Flow frees the session of an ended producer, and still finds its repeats", async () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const partitions = [0, freshPartitionMin];
  const sessions = partitions.map((each) => visit(world, each)[1]);
  for (const each of partitions) {
    assertEquals(visit(world, each + 1)[0], "Accepted");
  }
  world.time.pass(10_000);
  await new Promise((resolve) => setTimeout(resolve));
  trimHeap();
  assertEquals(sessions.map((each) => each.deref() === undefined), [
    true,
    true,
  ]);
  for (const each of partitions) {
    assertEquals(visit(world, each)[0], "Duplicate");
  }
  assertEquals(world.sequencesOf("archive").flat().length, 4);
  world.flow.close();
});

Deno.test("Sources forgets the producers that left first, if the memory limit has no room for all", () => {
  let nowMs = 0;
  const options = resolveFlowOptions(
    { partitionsTrackedMax: 20_000 },
    boundsWithin(256 * 2 ** 20),
  );
  const ports = {
    clock: { monotonicMs: () => nowMs },
    offsets: { committed: () => undefined },
  };
  const sources = new Sources(
    { options, ports } as unknown as FlowContext,
    { entriesFor: () => [] },
  );
  const source = sources.get("orders", "")!;
  const use = (n: number) =>
    sources.setFresh(sources.window(source, freshPartitionMin + n)!, true);
  for (; nowMs < 12_290; nowMs++) use(nowMs);
  use(0);
  sources.forgetFresh();
  const kept = [0, 1, 2, 3].filter((n) =>
    sources.known(source, freshPartitionMin + n)
  );
  assertEquals([kept, sources.partitions], [[0, 3], 12_288]);
});

Deno.test("Sources keeps a reserve that neither one source nor names without a pipeline can use up", () => {
  const options = resolveFlowOptions({}, boundsWithin(256 * 2 ** 20));
  const ports = {
    // No second passes, so idle partitions are removed only once.
    clock: { monotonicMs: () => 0 },
    offsets: { committed: () => undefined },
  };
  const sources = new Sources(
    { options, ports } as unknown as FlowContext,
    {
      entriesFor: ({ sourceId }) => Array(sourceId.startsWith("stray") ? 0 : 1),
    },
  );
  const opened = (sourceId: string, count: number) => {
    const source = sources.get(sourceId, "")!;
    for (let n = 0; n < count; n++) sources.window(source, n);
    return source.partitions;
  };
  assertEquals(opened("devices", 30_000), 12_288);
  assertEquals(opened("stray", 10), 0);
  assertEquals(opened("sensors", 30_000), 768);
  assertEquals(opened("orders", 10), 10);
  for (let n = 0; n < 30_000; n++) sources.get(`stray-${n}`, "");
  assertEquals([...sources.all()].length, 12_288);
  assert(sources.get("payments", ""));
});

Deno.test("Flow stores holds for only so many sources without a pipeline, and leaves further records unanswered", () => {
  const world = new FlowWorld({ partitionsTrackedMax: 3 });
  world.serve("archive", writesAll);
  const outcomeOf = (
    sourceId: string,
    sequence: number,
    partition = 0,
    producerId = "",
  ) => {
    const source = world.source();
    source.session.producerId = producerId;
    source.session.traits = { freshPartition: freshPartitionMin };
    source.push([order(sequence, { sourceId, partition })]);
    world.time.pass(2_000);
    source.session.close();
    return source.outcomes().join();
  };
  for (const name of "abc") assertEquals(outcomeOf(name, 1), "Rejected");
  for (
    const [name, partition] of [
      ["orders", 0],
      ["a", 1],
      ["d", freshPartitionMin],
    ] as const
  ) {
    const { code } = assertThrows(
      () => outcomeOf(name, 1, partition),
      ConveyorError,
      "remembers rejections for 3 partitions",
    );
    assertEquals(code, Code.Unavailable);
  }
  assertEquals(outcomeOf("a", 2), "Rejected");
  assertEquals(outcomeOf("d", 1, freshPartitionMin, "ann"), "Rejected");
  world.flow.setPipeline(straight());
  assertEquals(outcomeOf("orders", 1), "Accepted");
  assertEquals([...world.holds.keys()], ["a/0", "b/0", "c/0"]);
  assertEquals(world.committed.get("orders/0"), 1n);
  world.flow.close();
});
