import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { msOf } from "../../../../../lib/base/wire_time.ts";
import { WriteStatus } from "../../../../../proto/messages/sink.ts";
import { RecordState } from "../../../../../proto/messages/trace.ts";
import { batches, through } from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import {
  edge,
  stage,
  validPipeline,
} from "../../../../fixtures/flow/pipelines.ts";
import { passesOn } from "../../../../fixtures/flow/world_services.ts";
import { orders } from "../../../../fixtures/flow/world_source.ts";

const pipeline = validPipeline({
  stages: [
    stage("orders", "source"),
    stage("enrich", "transform"),
    stage("archive", "sink"),
  ],
  edges: [edge("orders", "enrich"), edge("enrich", "archive")],
});
const first = { sourceId: "orders", partition: 0, sequenceNumber: 1n };

function where({ flow }: FlowWorld, other: Partial<typeof first> = {}): string {
  return flow.find({ ...first, ...other }).map(({ state, stageId = "" }) =>
    `${RecordState[state!]} ${stageId}`.trim()
  ).join();
}

Deno.test("Flow.find() knows the place of a record at every moment", () => {
  const world = new FlowWorld();
  world.serve("enrich", passesOn);
  world.serve("archive", () => ({ status: WriteStatus.Success }));
  world.flow.setPipeline(through("transform", batches(10), batches(10)));
  world.source().push(orders(1, 3));
  for (
    const other of [
      { partition: 1 },
      { sourceId: "x" },
      { sequenceNumber: 2n ** 32n + 1n },
    ]
  ) {
    assertEquals(where(world, other), "");
  }
  const seen = new Set<string>();
  assert(world.time.runUntil(() => seen.add(where(world)).has("Settled")));
  assertEquals(
    [...seen],
    [
      "Queued enrich",
      "Processing enrich",
      "Queued archive",
      "Processing archive",
      "Settled",
    ],
  );
});

Deno.test("Flow.find() says since when and why a record waits, and knows records that settled behind it", () => {
  const world = new FlowWorld();
  world.serve("enrich", (records) => ({
    afterMs: 100,
    results: passesOn(records).results!.map((result, n) => ({
      ...result,
      status: n === 0 ? 1 : 2,
    })),
  }));
  world.flow.setPipeline(pipeline);
  const startMs = world.time.nowMs();
  const source = world.source();
  for (const from of [1, 501]) {
    source.push(orders(from, from + 499));
    world.time.pass(1_000);
  }
  const [{ since, reason } = {}] = world.flow.find(first);
  assertEquals(msOf(since), startMs + 100);
  assert(reason?.includes('no healthy instance of service "archive"'));
  assertEquals(
    [1n, 250n, 501n, 1_000n, 1_001n].map((sequenceNumber) =>
      where(world, { sequenceNumber })
    ),
    ["Waiting archive", "Settled", "Queued archive", "Settled", ""],
  );
});

Deno.test("Flow.find() finds a record that waits for the store of dead letters", () => {
  const world = new FlowWorld();
  world.lettersRefused = Code.ResourceExhausted;
  world.serve("enrich", passesOn);
  world.serve(
    "archive",
    (records) => ({
      results: records.map(({ id }, n) => ({ recordId: id, success: n > 0 })),
    }),
  );
  world.flow.setPipeline(pipeline);
  world.source().push(orders(1, 2));
  world.time.pass(1_000);
  assertEquals(where(world), "Waiting archive");
  assert(world.flow.find(first)[0]!.reason!.startsWith("RESOURCE_EXHAUSTED"));
});

Deno.test("Flow.find() finds records that are refused, wait for an older version, or wait for room", () => {
  const world = new FlowWorld({ sourceBytesMax: 1_000 });
  world.source().push(orders(1, 1));
  assertEquals(where(world), "Refused");
  world.serve("enrich", () => ({ silent: true }));
  world.flow.setPipeline(pipeline);
  const source = world.source();
  source.push(orders(1, 20));
  world.time.pass(10);
  world.flow.setPipeline({ ...pipeline });
  source.push(orders(21, 21));
  source.push(orders(22, 40));
  assertEquals(
    [1n, 21n, 22n].map((sequenceNumber) => where(world, { sequenceNumber })),
    ["Processing enrich", "Queued orders", "Arrived"],
  );
});
