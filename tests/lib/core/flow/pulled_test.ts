import { assert, assertEquals, assertFalse } from "@std/assert";
import { straight } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { writesAll } from "../../../fixtures/flow/world_services.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";

const pulled = { sourceId: "orders", batchRecords: 100 };

Deno.test("Flow accepts pulled records without credit, and grants none", () => {
  const world = new FlowWorld({ creditWindowRecords: 10 });
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source(pulled);
  source.push(orders(1, 100));
  assert(world.time.runUntil(() => source.acks.length === 100, 1_000));
  assertEquals(source.outcomes(), Array(100).fill("Accepted"));
  assertEquals(source.credits, 0);
  world.flow.close();
});

Deno.test("Flow requests a pulled batch only if there is room for all of it", () => {
  const world = new FlowWorld({ sourceRecordsMax: 150 });
  world.serve("archive", (records) => ({ ...writesAll(records), afterMs: 50 }));
  world.flow.setPipeline(straight());
  const source = world.source(pulled);
  assert(source.session.mayRead);
  source.push(orders(1, 60));
  assertFalse(source.session.mayRead);
  assert(world.time.runUntil(() => source.readableCalls === 1, 1_000));
  assert(source.session.mayRead);
  world.flow.close();
});

Deno.test("Flow refuses all pulled records behind a refused one, and commits no offset past it", () => {
  const world = new FlowWorld({ bufferRecordsMax: 100 });
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source(pulled);
  source.push([
    ...orders(1, 100),
    ...orders(101, 110),
    ...orders(1, 5, { partition: 1 }),
  ]);
  assert(world.time.runUntil(() => source.acks.length === 115, 1_000));
  world.time.pass(100_000);
  assertEquals(
    source.outcomes().filter((each) => each === "Rejected").length,
    15,
  );
  assertEquals([...world.committed], [["orders/0", 100n]]);
  // The router pulls again from the offset, and all records are new.
  const again = world.source(pulled);
  again.push([...orders(101, 110), ...orders(1, 5, { partition: 1 })]);
  assert(world.time.runUntil(() => again.acks.length === 15, 1_000));
  assertEquals(again.outcomes(), Array(15).fill("Accepted"));
  world.flow.close();
});

Deno.test("Flow refuses pulled records with the id of another source", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source({ ...pulled, sourceId: "others" });
  source.push(orders(1, 2));
  assertEquals(source.acks.map(({ reason }) => reason), [
    "ForeignSource",
    "ForeignSource",
  ]);
  assertEquals(world.callsOf("archive"), []);
  world.flow.close();
});
