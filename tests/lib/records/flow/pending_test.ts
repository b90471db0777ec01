import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import {
  batches,
  retries,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  passesOn,
  type SeenRecord,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";

const pendingStatus = 4;

/** A sink that answers all records as pending, and makes them durable in a flush. */
const takes: Service = (records) => ({
  status: pendingStatus,
  results: records.map(({ id }) => ({ recordId: id, success: true })),
});

Deno.test("Flow acks pending records after the sink has flushed them", () => {
  const world = new FlowWorld();
  world.serve("archive", takes);
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 3));
  world.time.pass(100);
  assertEquals(world.sequencesOf("archive"), [[1, 2, 3]]);
  assertEquals(source.acks, []);
  assertEquals(world.flow.report("orders")!.stages.get("archive")!.buffered, 3);
  assert(world.time.runUntil(() => source.acks.length === 3, 200));
  assertEquals(world.flushCalls, 1);
  assertEquals(world.flow.inFlight.bytes, 0);
  world.flow.close();
});

Deno.test("Flow writes records again after a failed flush, in order and with growing pauses", () => {
  for (const answer of [false, Code.Internal, Code.Unavailable]) {
    const world = new FlowWorld();
    world.serve("archive", takes, {
      flushes: [answer, answer, answer, answer, answer, answer],
    });
    world.flow.setPipeline(straight({ ...batches(2), ...retries(2, 5_000) }));
    const source = world.source();
    source.push(orders(1, 6));
    world.time.pass(4_000);
    assert(world.flushCalls <= 3, `${world.flushCalls} flushes in 4 s`);
    const { trouble } = world.flow.report("orders")!.stages.get("archive")!;
    assert(trouble !== undefined, "it says why it waits");
    assert(world.time.runUntil(() => source.acks.length === 6, 60_000));
    assertEquals(world.flushCalls, 7);
    assertEquals(world.letters, [], "a flush that fails blames no record");
    assertEquals(
      world.sequencesOf("archive").flat(),
      Array.from({ length: 7 }, () => [1, 2, 3, 4, 5, 6]).flat(),
    );
    world.flow.close();
  }
});

Deno.test("Flow writes pending records of every lane again if their instance has lost them", () => {
  const world = new FlowWorld();
  const held = new Set<number>();
  const durable = new Set<number>();
  const lose = (): void => {
    held.clear();
    instance.incarnation++;
  };
  const instance = world.serve("archive", (records: readonly SeenRecord[]) => {
    for (const { id } of records) held.add(Number(id.sequenceNumber));
    return takes(records);
  });
  instance.onFlush = () => {
    for (const sequence of held) durable.add(sequence);
  };
  world.flow.setPipeline(straight({ parallelism: 4 }));
  const source = world.source();
  for (let n = 1; n <= 20; n++) source.push([order(n, { partition: n })]);
  world.time.pass(50);
  assertEquals(held.size, 20);
  lose();
  // This record is for one lane. Lost records of the other lanes must be written again too.
  source.push([order(21, { partition: 1 })]);
  assert(world.time.runUntil(() => source.acks.length === 21, 10_000));
  assertEquals(durable.size, 21);
  assertEquals(world.flow.inFlight, { records: 0, bytes: 0, partitions: 20 });
  world.flow.close();
});

Deno.test("Flow writes records again if their instance is lost during the flush", () => {
  const world = new FlowWorld();
  const instance = world.serve("archive", takes);
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 3));
  assert(world.time.runUntil(() => world.flushCalls === 1));
  instance.incarnation++;
  world.time.pass(5);
  assertEquals(source.acks, []);
  assert(world.time.runUntil(() => source.acks.length === 3, 5_000));
  assertEquals(world.callsOf("archive").length, 2);
  world.flow.close();
});

Deno.test("Flow flushes at once and waits if many records are pending", () => {
  const world = new FlowWorld();
  world.serve("archive", takes);
  world.flow.setPipeline(straight());
  const source = world.source();
  for (let n = 0; n < 24; n++) source.push(orders(n * 500 + 1, n * 500 + 500));
  let most = 0;
  assert(world.time.runUntil(() => {
    const { buffered } = world.flow.report("orders")!.stages.get("archive")!;
    most = Math.max(most, buffered);
    return source.acks.length === 12_000;
  }, 2_000));
  assert(world.flushCalls >= 2);
  world.flow.close();
});

Deno.test("Flow settles written records and retries refused ones if part of a batch is pending", () => {
  const world = new FlowWorld();
  let first = true;
  world.serve("archive", (records) => {
    const plan = {
      status: pendingStatus,
      results: records.map(({ id }) => ({
        recordId: id,
        success: !first || id.sequenceNumber !== 2n,
        retryable: true,
      })),
    };
    first = false;
    return plan;
  });
  world.flow.setPipeline(straight(retries(3, 10)));
  const source = world.source();
  source.push(orders(1, 3));
  assert(world.time.runUntil(() => source.acks.length === 3, 1_000));
  assertEquals(world.sequencesOf("archive"), [[1, 2, 3], [2]]);
  assertEquals(world.letters, []);
  world.flow.close();
});

Deno.test("Flow writes records again if their instance was lost before it answered", () => {
  const world = new FlowWorld();
  const instance = world.serve(
    "archive",
    (records) => ({ ...takes(records), afterMs: 50 }),
  );
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 3));
  assert(world.time.runUntil(() => world.callsOf("archive").length === 1));
  instance.incarnation++;
  assert(world.time.runUntil(() => source.acks.length === 3, 5_000));
  assertEquals(world.sequencesOf("archive"), [[1, 2, 3], [1, 2, 3]]);
  world.flow.close();
});

Deno.test("Flow clears the reason of a failed flush when the sink writes without one", () => {
  const world = new FlowWorld();
  let pending = true;
  world.serve(
    "archive",
    (records) => pending ? takes(records) : writesAll(records),
    { flushes: [false] },
  );
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 3));
  const trouble = () =>
    world.flow.report("orders")!.stages.get("archive")!.trouble;
  assert(world.time.runUntil(() => trouble() !== undefined, 1_000));
  pending = false;
  assert(world.time.runUntil(() => source.acks.length === 3, 5_000));
  assertEquals(trouble(), undefined);
  world.flow.close();
});

Deno.test("Flow flushes records that became pending during a flush, even if no others arrive", () => {
  const world = new FlowWorld();
  world.serve("archive", (records) => ({ ...takes(records), afterMs: 0 }));
  world.flow.setPipeline(straight(batches(2, 0)));
  const source = world.source();
  source.push(orders(1, 2));
  assert(world.time.runUntil(() => world.flushCalls === 1));
  source.push(orders(3, 4));
  assert(world.time.runUntil(() => source.acks.length === 4, 5_000));
  assertEquals(world.flushCalls, 2);
  world.flow.close();
});

Deno.test("Flow rejects records that are being flushed when their pipeline is given up", () => {
  const world = new FlowWorld();
  world.serve("archive", takes);
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 3));
  assert(world.time.runUntil(() => world.flushCalls === 1));
  world.flow.giveUpPipeline("orders");
  assertEquals(source.outcomes(), ["Rejected", "Rejected", "Rejected"]);
  world.time.pass(100);
  assertEquals(world.flow.inFlight, { records: 0, bytes: 0, partitions: 1 });
  world.flow.close();
});

for (const fault of ["restart", "failed flush", "second failed flush"]) {
  Deno.test(`Flow leaves no older record behind a newer one after a ${fault}`, () => {
    const world = new FlowWorld();
    let calls = 0;
    const failures = { restart: 0, "failed flush": 1 }[fault] ?? 2;
    const instance = world.serve("archive", (records) => {
      if (++calls !== 2 || failures) return { ...takes(records), afterMs: 70 };
      instance.incarnation++;
      return { error: Code.Unavailable };
    }, { flushes: Array(failures).fill(false) });
    world.flow.setPipeline(straight({ ...batches(2), ...retries(3, 10) }));
    const source = world.source();
    source.push(orders(1, 20));
    assert(world.time.runUntil(() => source.acks.length === 20, 60_000));
    const written = world.sequencesOf("archive").flat();
    const all = Array.from({ length: 20 }, (_, at) => at + 1);
    assertEquals(written.slice(failures ? -20 : 4), all);
    assertEquals(world.flow.inFlight.bytes, 0);
    world.flow.close();
  });
}

Deno.test("Flow finds a record that makes a sink lose its pending records", () => {
  const world = new FlowWorld();
  const instance = world.serve("archive", (records) => {
    if (records.every(({ id }) => id.sequenceNumber !== 7n)) {
      return takes(records);
    }
    instance.incarnation++;
    return { error: Code.Internal };
  });
  world.flow.setPipeline(straight({ ...batches(4), ...retries(3, 10) }));
  const source = world.source();
  source.push(orders(1, 20));
  assert(world.time.runUntil(() => source.acks.length === 20, 60_000));
  assertEquals(world.deadSequences, [7]);
  world.flow.close();
});

Deno.test("Flow writes and flushes the last results of a stage whose backlog is held", () => {
  const world = new FlowWorld();
  world.serve("enrich", (records) => ({ ...passesOn(records), afterMs: 400 }));
  world.serve("archive", takes);
  world.flow.setPipeline(through("transform", batches(2)));
  const source = world.source();
  source.push(orders(1, 20));
  world.time.pass(1_000);
  world.flow.endLingering();
  world.flow.holdBacklogs(900);
  assert(world.time.runUntil(() => !world.flow.hasCalls));
  assertEquals(world.sequencesOf("enrich").flat().length, 6);
  assertEquals(source.acks.length, 6);
  world.flow.close();
});
