import { assertEquals } from "@std/assert";
import type { Flow } from "../../../../lib/core/flow/front/flow.ts";
import {
  batches,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { passesOn, writesAll } from "../../../fixtures/flow/world_services.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";

const lingers = { ...batches(1_000, 60_000) };

const ends: readonly (readonly [what: string, end: (flow: Flow) => unknown])[] =
  [
    ["the flow drains", (flow) => flow.drain()],
    ["the pipeline is disabled", (flow) => flow.removePipeline("orders")],
    [
      "the pipeline is updated",
      (flow) => flow.setPipeline(through("transform")),
    ],
  ];

for (const [what, end] of ends) {
  Deno.test(`Flow does not wait for full batches after ${what}`, () => {
    const world = new FlowWorld();
    world.serve("enrich", passesOn);
    world.serve("archive", writesAll);
    world.flow.setPipeline(through("transform", lingers, lingers));
    const source = world.source();
    source.push(orders(1, 10));
    world.time.pass(1_000);
    assertEquals(world.callsOf("enrich"), [], "more records may come");
    void end(world.flow);
    world.time.pass(100);
    assertEquals(source.outcomes(), Array(10).fill("Accepted"));
    void world.flow.close();
  });
}

Deno.test("Flow sends a record at once, and the records that arrive during its call together", () => {
  const world = new FlowWorld();
  world.serve("archive", (records) => ({ ...writesAll(records), afterMs: 20 }));
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 1));
  assertEquals(world.sequencesOf("archive"), [[1]]);
  for (const n of [2, 3, 4]) {
    world.time.pass(6);
    source.push(orders(n, n));
  }
  world.time.pass(2);
  assertEquals(world.sequencesOf("archive"), [[1], [2, 3, 4]]);
  void world.flow.close();
});

Deno.test("Flow collects records for the linger that a stage sets", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight(batches(1_000, 50)));
  const source = world.source();
  source.push(orders(1, 1));
  world.time.pass(49);
  source.push(orders(2, 2));
  assertEquals(world.sequencesOf("archive"), []);
  world.time.pass(1);
  assertEquals(world.sequencesOf("archive"), [[1, 2]]);
  void world.flow.close();
});
