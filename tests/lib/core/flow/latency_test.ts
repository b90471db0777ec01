import { assertEquals } from "@std/assert";
import { numbers } from "../../../../lib/core/monitoring/exposition.ts";
import { flowMetrics } from "../../../../lib/core/flow/front/flow_metrics.ts";
import { batches, straight } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { edge, stage } from "../../../fixtures/flow/pipelines.ts";
import { writesAll } from "../../../fixtures/flow/world_services.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";

function metric({ flow }: FlowWorld, name: string): number | undefined {
  return numbers([() => flowMetrics(flow)]).get(`conveyor_${name}`);
}

Deno.test("Flow measures queues as part of the settlement but not of the call, and skips duplicates", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight(batches(1_000, 300)));
  const source = world.source();
  for (const _ of ["new", "duplicates"]) {
    source.push(orders(1, 10));
    world.time.pass(1_000);
  }
  assertEquals(
    [
      'record_latency_seconds_bucket{le="0.25"}',
      'record_latency_seconds_bucket{le="0.5"}',
      'stage_latency_seconds_bucket{pipeline="orders",stage="archive",le="0.1"}',
    ].map((name) => metric(world, name)),
    [0, 10, 10],
  );
  void world.flow.close();
});

Deno.test("Flow counts the records of a mixed batch at their own source stages and edges", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  const ids = ["orders", "returns"];
  world.flow.setPipeline(
    straight(
      {},
      {
        stages: [
          ...ids.map((id) => stage(id, "source")),
          stage("archive", "sink"),
        ],
        edges: ids.map((id) => edge(id, "archive")),
      },
    ),
  );
  world.source().push([
    ...orders(1, 7),
    ...orders(1, 3, { sourceId: "returns" }),
  ]);
  world.time.pass(1_000);
  assertEquals(
    ids.map((id) =>
      metric(
        world,
        `pipeline_latency_seconds_count{pipeline="orders",stage="${id}"}`,
      )
    ),
    [7, 3],
  );
  const { stages } = world.flow.report("orders")!;
  assertEquals(ids.map((id) => stages.get(id)!.sent?.get("archive")), [7, 3]);
  void world.flow.close();
});

Deno.test("Flow reports the age of a stage's oldest record, until the record is settled", () => {
  const world = new FlowWorld();
  world.flow.setPipeline(straight(batches(5, 0)));
  const source = world.source();
  const ageAfter = (ms: number) => {
    world.time.pass(ms);
    return metric(
      world,
      'stage_oldest_record_seconds{pipeline="orders",stage="archive"}',
    );
  };
  assertEquals(ageAfter(1_000), 0);
  source.push(orders(1, 10));
  assertEquals(ageAfter(3_000), 3);
  source.push(orders(11, 10));
  assertEquals(ageAfter(4_000), 7);
  world.serve("archive", writesAll);
  assertEquals(ageAfter(60_000), 0);
  void world.flow.close();
});
