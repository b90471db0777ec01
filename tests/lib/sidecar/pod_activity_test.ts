import { assert, assertEquals } from "@std/assert";
import { podActivity } from "../../../lib/sidecar/pod_activity.ts";
import { straight } from "../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../fixtures/flow/flow_world.ts";
import { writesAll } from "../../fixtures/flow/world_services.ts";
import { orders } from "../../fixtures/flow/world_source.ts";

Deno.test("podActivity() includes a disabled pipeline until its last record is settled", () => {
  const world = new FlowWorld();
  world.serve("archive", (records) => ({
    ...writesAll(records),
    afterMs: 1_000,
  }));
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 3));
  world.time.pass(100);
  void world.flow.removePipeline("orders");
  const waiting = podActivity(world.flow).orders?.stages.archive;
  assertEquals(waiting?.recordsBuffered, 3n);
  assert(world.time.runUntil(() => source.acks.length === 3));
  world.flow.close();
});
