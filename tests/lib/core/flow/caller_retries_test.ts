import { assertEquals } from "@std/assert";
import { batchIdOf } from "../../../../lib/core/records/batch_marks.ts";
import { straight } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { writesAll } from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";
import type { Fields } from "../../../fixtures/wire/record_messages.ts";

function slowWorld(): FlowWorld {
  const world = new FlowWorld();
  world.serve("archive", (all) => ({ ...writesAll(all), afterMs: 500 }));
  world.flow.setPipeline(straight());
  return world;
}

/** An attempt of one order under a number of its own. */
function attempt(sequenceNumber: number, more: Fields = {}): Fields {
  const idempotencyKey = Uint8Array.of(17);
  const id = { sourceId: "orders", sequenceNumber, idempotencyKey };
  return order(17, { id, ...more });
}

Deno.test("Flow joins a retry to its record in flight, and holds the offset for both", () => {
  const world = slowWorld();
  const source = world.source();
  source.push([attempt(1, { metadata: { traceparent: "a" } })]);
  source.push([attempt(2, { metadata: { traceparent: "b" } })]);
  source.push([attempt(2, { metadata: { traceparent: "b" } }), attempt(3)]);
  world.time.pass(300);
  assertEquals([source.acks, world.committed.get("orders/0")], [[], undefined]);
  world.time.pass(5_000);
  assertEquals(source.outcomes(), Array(4).fill("Accepted"));
  assertEquals(world.sequencesOf("archive").flat(), [1]);
  assertEquals(world.committed.get("orders/0"), 3n);
  assertEquals(world.flow.inFlight, { records: 0, bytes: 0, partitions: 1 });
  world.flow.close();
});

Deno.test("Flow delivers other content under a known key, and a record whose caller has had its ack", () => {
  const world = slowWorld();
  const source = world.source();
  source.push([
    attempt(1),
    attempt(2, { payload: Uint8Array.of(1) }),
    attempt(3, { key: Uint8Array.of(1) }),
    attempt(4, { recordType: "refund" }),
    attempt(5, { metadata: { tenant: "b" } }),
  ]);
  world.time.pass(5_000);
  source.push([attempt(6)]);
  world.time.pass(5_000);
  assertEquals(world.sequencesOf("archive").flat(), [1, 2, 3, 4, 5, 6]);
  world.flow.close();
});

Deno.test("Flow remembers a record that is settled after its caller has left", () => {
  const world = slowWorld();
  const first = world.source();
  first.push([attempt(1), order(2)]);
  first.session.close();
  world.time.pass(5_000);
  const second = world.source();
  second.session.traits = {};
  second.push([order(2), attempt(3)]);
  world.time.pass(5_000);
  assertEquals(second.outcomes(), ["Accepted", "Accepted"]);
  assertEquals(world.sequencesOf("archive").flat(), [1, 2]);
  assertEquals(world.committed.get("orders/0"), 3n);
  world.flow.close();
});

Deno.test("Flow delivers the records of a plain producer that counts from 1 again", () => {
  const world = slowWorld();
  for (const [night, count] of [[1, 3], [2, 2]]) {
    const job = world.source();
    job.session.traits = {};
    job.push(orders(1, count, { payload: Uint8Array.of(night) }));
    world.time.pass(5_000);
    job.session.close();
  }
  assertEquals(world.sequencesOf("archive").flat(), [1, 2, 3, 1, 2]);
  assertEquals(world.committed.get("orders/0"), 3n);
  world.flow.close();
});

Deno.test("Flow joins no record to one that was in flight at a restore", () => {
  const world = slowWorld();
  const first = world.source();
  first.push([attempt(1)]);
  first.session.close();
  world.flow.positionsChanged();
  world.source().push([attempt(2)]);
  world.time.pass(5_000);
  world.source().push([attempt(3)]);
  world.time.pass(5_000);
  assertEquals(world.sequencesOf("archive").flat(), [1, 2, 3]);
  world.flow.close();
});

Deno.test("Flow rejects the rest of a series that has met a pause, and takes other batches", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  const source = world.source();
  source.push([order(1)], batchIdOf(1, { series: 4 }));
  world.flow.setPipeline(straight());
  source.push([order(2)], batchIdOf(2, { series: 4 }));
  world.time.pass(5_000);
  source.push(orders(1, 2), batchIdOf(3, { series: 5 }));
  world.time.pass(5_000);
  assertEquals(world.sequencesOf("archive").flat(), [1, 2]);
  assertEquals(source.outcomes(1), ["Rejected", "Accepted"]);
  world.flow.close();
});

Deno.test("Flow joins a retry across an edit, and forgets only what was settled before the edit", () => {
  const world = slowWorld();
  const leave = (fields: Fields) => {
    const source = world.source();
    source.session.traits = {};
    source.push([fields]);
    source.session.close();
  };
  const edit = (id: string) => {
    const pipeline = straight(), { config } = pipeline;
    const stages = config.stages.map((it) => ({ ...it, name: id }));
    world.flow.setPipeline({ ...pipeline, config: { ...config, stages } });
  };
  const delivered = () => {
    world.time.pass(5_000);
    return world.sequencesOf("archive").flat();
  };
  leave(attempt(1));
  edit("second");
  leave(attempt(2));
  assertEquals(delivered(), [1]);
  leave(attempt(3));
  assertEquals(delivered(), [1]);
  leave(attempt(4));
  assertEquals(delivered(), [1, 4]);
  edit("third");
  leave(attempt(5));
  assertEquals(delivered(), [1, 4, 5]);
  world.flow.close();
});

Deno.test("Flow forgets a record whose client has fetched the ack by its number", () => {
  const world = slowWorld();
  for (const [at, sequenceNumber] of [1, 1, 2].entries()) {
    const source = world.source();
    source.session.traits = { findsNumbers: true };
    source.push([attempt(sequenceNumber)]);
    if (at === 0) source.session.close();
    world.time.pass(5_000);
    source.session.close();
  }
  assertEquals(world.sequencesOf("archive").flat(), [1, 2]);
  world.flow.close();
});
