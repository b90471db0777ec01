import { assert, assertEquals } from "@std/assert";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  edge,
  stage,
  validPipeline,
} from "../../../fixtures/flow/pipelines.ts";
import { passesOn, writesAll } from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";

const straight = validPipeline({
  stages: [stage("orders", "source"), stage("archive", "sink")],
  edges: [edge("orders", "archive")],
});

Deno.test("Flow acks records when the sink has them, and commits their offset", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight);
  const source = world.source();
  source.push(orders(1, 3));
  assertEquals(source.acks, []);
  world.time.pass(5);
  assertEquals(world.sequencesOf("archive"), [[1, 2, 3]]);
  world.time.pass(1);
  assertEquals(source.outcomes(1, 2, 3), ["Accepted", "Accepted", "Accepted"]);
  assertEquals(world.flow.inFlight.records, 0);
  assertEquals(world.flow.inFlight.bytes, 0);
  world.time.pass(300);
  assertEquals(world.committed.get("orders/0"), 3n);
  world.flow.close();
  assertEquals(world.time.timers, 0);
});

Deno.test("Flow sends records through a transform to a sink", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", passesOn);
  world.flow.setPipeline(validPipeline({
    stages: [
      stage("orders", "source"),
      stage("enrich", "transform"),
      stage("archive", "sink"),
    ],
    edges: [edge("orders", "enrich"), edge("enrich", "archive")],
  }));
  const source = world.source();
  source.push(orders(1, 500));
  source.push(orders(501, 1_000));
  assert(world.time.runUntil(() => world.callsOf("archive").length === 1));
  assertEquals(world.released.size, 0, "no record has an ack");
  assert(world.time.runUntil(() => source.acks.length === 1_000));
  assertEquals(world.callsOf("archive")[0]!.records.length, 500);
  assertEquals(world.flow.inFlight.bytes, 0);
  const answers = world.calls.length;
  assertEquals(world.released.size, 2 + answers, "batches and answers");
  world.flow.close();
});

Deno.test("Flow counts the bytes of waiting batches and of copies, but not of a batch after its stream's end", () => {
  const world = new FlowWorld({ bufferBytesMax: 7_000 });
  world.flow.setPipeline(straight);
  const kilobytes = () => Math.floor(world.flow.inFlight.bytes / 1_000);
  const push = (sequence: number, source = world.source()) => {
    source.push([order(sequence, { payload: new Uint8Array(1_000) })]);
    return source;
  };
  const [, , , waiting] = [1, 1, 2, 3].map((sequence) => push(sequence));
  assertEquals(waiting!.session.waitingBatches.length, 1);
  assertEquals(kilobytes(), 4);
  waiting!.session.close();
  push(4, waiting);
  assertEquals(kilobytes(), 3);
  world.serve("archive", writesAll);
  world.time.pass(60_000);
  assertEquals(world.sequencesOf("archive").flat(), [1, 2]);
  assertEquals(world.flow.inFlight.bytes, 0);
  void world.flow.close();
});
