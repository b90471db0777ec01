import { assertEquals } from "@std/assert";
import {
  batches,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { passesOn, writesAll } from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";

/** Commits `offset` as another router would. */
function commitElsewhere(world: FlowWorld, offset: bigint): void {
  world.committed.set("orders/0", offset);
  world.flow.positionChanged("orders", 0);
}

/** The processed records and the dead letters of the sink. Their difference is shown as written. */
function countsOf(world: FlowWorld): number[] {
  const sink = [...world.flow.report("orders")!.stages.values()].at(-1)!;
  return [sink.processed, sink.deadLettered];
}

Deno.test("Flow settles waiting records that another router has settled, if their source has disconnected", async () => {
  const world = new FlowWorld();
  world.flow.setPipeline(straight(batches(2)));
  const [others, source] = [world.source(), world.source()];
  others.push(orders(1, 3, { partition: 1 }));
  source.push(orders(1, 10));
  world.time.pass(5_000);
  commitElsewhere(world, 8n);
  world.time.pass(5_000);
  // The source waits for the acks, as it may not have sent these records to the other router.
  assertEquals(world.flow.inFlight.records, 13);
  source.session.close();
  world.time.pass(2_000);
  assertEquals(world.flow.inFlight.records, 5);
  assertEquals(world.flow.report("orders")?.branches, 5);
  assertEquals(countsOf(world), [0, 0]);
  world.serve("archive", writesAll);
  world.flow.servicesChanged();
  world.time.pass(5_000);
  assertEquals(world.sequencesOf("archive").flat(), [1, 2, 3, 9, 10]);
  assertEquals(countsOf(world), [5, 0]);
  assertEquals(others.outcomes(), Array(3).fill("Accepted"));
  assertEquals([source.acks, world.letters], [[], []]);
  assertEquals(world.committed.get("orders/0"), 10n);
  assertEquals(world.flow.inFlight.bytes, 0);
  await world.flow.removePipeline("orders");
  await world.flow.close();
});

Deno.test("Flow ends a pipeline whose last records another router has settled, after the running call", async () => {
  const world = new FlowWorld();
  world.serve(
    "enrich",
    (records) => ({ ...passesOn(records), afterMs: 3_000 }),
  );
  world.flow.setPipeline(through("transform", batches(2), batches(2)));
  const source = world.source();
  source.push(orders(1, 6));
  world.time.pass(4_000);
  source.session.close();
  commitElsewhere(world, 6n);
  const removed = world.flow.removePipeline("orders");
  world.time.pass(1_000);
  // Two records wait for the sink, and two are in a call.
  assertEquals(world.flow.inFlight.records, 2);
  world.time.pass(4_000);
  assertEquals(world.flow.inFlight, { records: 0, bytes: 0, partitions: 1 });
  await removed;
  assertEquals(world.sequencesOf("enrich"), [[1, 2], [3, 4]]);
  assertEquals(world.letters, []);
  await world.flow.close();
});

Deno.test("Flow keeps a record that another router has settled while its source waits for the ack", async () => {
  const world = new FlowWorld();
  world.flow.setPipeline(straight());
  const first = world.source();
  first.push([order(1), order(2)]);
  const second = world.source();
  second.push([order(2)]);
  first.session.close();
  commitElsewhere(world, 2n);
  world.time.pass(2_000);
  assertEquals(world.flow.inFlight.records, 2);
  assertEquals(second.acks, []);
  await world.flow.close();
});
