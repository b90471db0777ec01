import { assert, assertEquals } from "@std/assert";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import {
  edge,
  stage,
  validPipeline,
} from "../../../../fixtures/flow/pipelines.ts";
import { writesAll } from "../../../../fixtures/flow/world_services.ts";
import { orders, WorldSource } from "../../../../fixtures/flow/world_source.ts";

const pipeline = validPipeline({
  stages: [stage("orders", "source"), stage("archive", "sink")],
  edges: [edge("orders", "archive")],
});

Deno.test("ResendOrder refuses later records until the first refused one arrives again", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  const source = new WorldSource(world.flow, { resends: true });
  source.push(orders(1, 2));
  assertEquals(source.outcomes(1, 2), ["Rejected", "Rejected"]);
  const { pauses } = source;
  world.flow.setPipeline(pipeline);
  // The source had sent these before it knew of the refusal.
  source.push(orders(3, 4));
  source.push(orders(5, 6));
  assertEquals(source.outcomes(3, 5), ["Rejected", "Rejected"]);
  assertEquals(pauses.length, 1);
  world.time.pass(pauses[0]!);
  source.push(orders(1, 4));
  source.push(orders(5, 6));
  assert(world.time.runUntil(() => source.acks.length === 12));
  assertEquals(world.sequencesOf("archive").flat(), [1, 2, 3, 4, 5, 6]);
  world.flow.close();
});

Deno.test("ResendOrder accepts records again after the credit is used, if the source gave up the refused record", () => {
  const world = new FlowWorld({ creditWindowRecords: 4 });
  world.serve("archive", writesAll);
  const source = new WorldSource(world.flow, { resends: true });
  source.push(orders(1, 1));
  world.flow.setPipeline(pipeline);
  for (let sequence = 2; sequence <= 10; sequence++) {
    source.push(orders(sequence, sequence));
    world.time.pass(1_000);
  }
  assertEquals(world.sequencesOf("archive").flat(), [5, 6, 7, 8, 9, 10]);
  world.flow.close();
});
