import { assert, assertEquals } from "@std/assert";
import { ChannelPool } from "../../../lib/core/net/channel_pool.ts";
import { AssignedPipelines } from "../../../lib/sidecar/assigned_pipelines.ts";
import { RoutingTable } from "../../../lib/sidecar/routing_table.ts";
import type {
  PipelineAssignment,
  StageAssignment,
} from "../../../proto/messages/sidecar.ts";
import { FlowWorld } from "../../fixtures/flow/flow_world.ts";
import { edge, pipelineConfig, stage } from "../../fixtures/flow/pipelines.ts";
import { writesAll } from "../../fixtures/flow/world_services.ts";
import { orders } from "../../fixtures/flow/world_source.ts";
import { podOf } from "../../fixtures/sidecars/local_instances.ts";
import { recordBatchMessage } from "../../fixtures/wire/record_messages.ts";

const drainTimeoutMs = 5_000;
const config = pipelineConfig({
  stages: [stage("orders", "source"), stage("archive", "sink")],
  edges: [edge("orders", "archive")],
});
const remoteSidecar = { sidecarId: "pod-2", endpoint: "http://10.0.0.2:9091" };

/** The assigned pipelines of a sidecar, over a flow in virtual time. */
class Setup {
  readonly world: FlowWorld = new FlowWorld();
  readonly pool: ChannelPool = new ChannelPool();
  readonly assigned: AssignedPipelines;

  constructor() {
    const { flow, time } = this.world;
    this.assigned = new AssignedPipelines({
      flow,
      table: new RoutingTable({
        sidecarId: "pod-1",
        pool: this.pool,
        services: podOf(),
        routers: ["http://10.0.0.9:50051"],
      }),
      scheduler: time,
      drainTimeoutMs,
    });
  }

  async close(): Promise<void> {
    this.assigned.close();
    await this.world.flow.close();
    await this.pool.close();
    assertEquals(this.world.time.timers, 0);
  }
}

/** Both stages run in this pod, unless `sink` names another place. */
function assignment(
  sink: Partial<StageAssignment> = { localEndpoint: "http://localhost:1" },
  parts: Partial<PipelineAssignment> = {},
): PipelineAssignment {
  const at = (
    stageId: string,
    stageType: number,
    target: Partial<StageAssignment>,
  ) => ({
    stageId,
    stageType,
    serviceName: stageId,
    nextStages: [],
    ...target,
  });
  return {
    pipelineId: "orders",
    isLocalComplete: true,
    stages: [
      at("orders", 1, { localEndpoint: "push" }),
      at("archive", 3, sink),
    ],
    pipelineVersion: 1n,
    config,
    ...parts,
  };
}

Deno.test("AssignedPipelines lets a revoked pipeline finish, and rejects the records that are not settled in time", async () => {
  const setup = new Setup();
  const { world, assigned } = setup;
  assigned.assign(assignment());
  const source = world.source();
  source.push(orders(1, 3));
  assigned.revoke("orders", true);
  source.push(orders(4, 4));
  assertEquals(source.acks.map(({ sequence, reason }) => [sequence, reason]), [
    [4, "NoPipeline"],
  ]);
  world.time.pass(drainTimeoutMs - 1);
  assertEquals(source.acks.length, 1);
  world.time.pass(1);
  assertEquals(source.outcomes(1, 2, 3), ["Rejected", "Rejected", "Rejected"]);
  await setup.close();
});

Deno.test("AssignedPipelines finishes a disabled pipeline without a time limit, with records from other pods", async () => {
  const setup = new Setup();
  const { world, assigned } = setup;
  assigned.assign(assignment());
  const source = world.source();
  source.push(orders(1, 3));
  assigned.apply({
    revoke: { pipelineId: "orders", drainFirst: true, disabled: true },
  });
  source.push(orders(4, 4));
  assertEquals(source.acks.map(({ reason }) => reason), ["NoPipeline"]);
  assertEquals([assigned.pipelineIds, world.flow.pipelineIds], [[], []]);
  world.time.pass(10 * drainTimeoutMs);
  let handedOver = false;
  const bytes = recordBatchMessage.encode({ records: orders(5, 6) });
  world.flow.receive({
    pipelineId: "orders",
    stageId: "archive",
    bytes,
    start: 0,
    end: bytes.length,
    lineages: undefined,
  }, () => handedOver = true);
  world.serve("archive", writesAll);
  world.flow.servicesChanged();
  assert(world.time.runUntil(() => handedOver && source.acks.length === 4));
  assertEquals(source.outcomes(1, 2, 3), ["Accepted", "Accepted", "Accepted"]);
  assigned.assign(assignment());
  source.push(orders(7, 7));
  assert(world.time.runUntil(() => source.acks.length === 5));
  assertEquals(source.outcomes(7), ["Accepted"]);
  await setup.close();
});

Deno.test("AssignedPipelines relays the records of a pulled stage, and none to another pod", async () => {
  const setup = new Setup();
  const { world, assigned } = setup;
  assigned.assign(assignment());
  const source = world.source();
  source.push(orders(1, 3));
  let handedOver = 0;
  world.relays.set("archive", {
    id: "router",
    port: { sender: "pod-1", call: () => new Promise(() => handedOver++) },
  });
  assigned.assign(assignment({ remoteSidecar }));
  world.time.pass(2_000);
  assertEquals(handedOver, 0);
  const pulled = structuredClone(config);
  pulled.stages[1]!.serviceSelector!.labels = { "conveyor/delivery": "pull" };
  assigned.assign(assignment({}, { config: pulled }));
  assert(world.time.runUntil(() => handedOver === 1, 2_000));
  assertEquals(source.acks, []);
  await setup.close();
});

Deno.test("AssignedPipelines does not restart a pipeline whose assignment has not changed", async () => {
  const setup = new Setup();
  const { world, assigned } = setup;
  assigned.assign(assignment());
  const source = world.source();
  source.push(orders(1, 3));
  assigned.replaceAll([assignment({ localEndpoint: "http://localhost:2" })]);
  assigned.revoke("orders", true);
  assigned.assign(assignment());
  world.time.pass(2 * drainTimeoutMs);
  assertEquals(source.acks, []);
  world.serve("archive", writesAll);
  world.flow.servicesChanged();
  assert(world.time.runUntil(() => source.acks.length === 3));
  assertEquals(source.outcomes(1), ["Accepted"]);
  world.time.pass(2 * drainTimeoutMs);
  assertEquals(assigned.pipelineIds, ["orders"]);
  assigned.replaceAll([]);
  assertEquals(assigned.pipelineIds, []);
  world.time.pass(1);
  await setup.close();
});

Deno.test("AssignedPipelines runs a new pipeline with the id and version of a deleted one", async () => {
  const setup = new Setup();
  const { world, assigned } = setup;
  const written: string[] = [];
  for (const name of ["archive", "store"]) {
    world.serve(name, (request) => {
      written.push(name);
      return writesAll(request);
    });
  }
  assigned.assign(assignment());
  const source = world.source();
  source.push(orders(1, 1));
  assert(world.time.runUntil(() => source.acks.length === 1));
  assigned.assign(assignment(undefined, {
    config: pipelineConfig({
      stages: [
        stage("orders", "source"),
        stage("archive", "sink", {
          serviceSelector: stage("store", "sink").serviceSelector,
        }),
      ],
      edges: [edge("orders", "archive")],
    }),
  }));
  source.push(orders(2, 2));
  assert(world.time.runUntil(() => source.acks.length === 2));
  assertEquals(written, ["archive", "store"]);
  assigned.replaceAll([]);
  world.time.pass(1);
  await setup.close();
});

Deno.test("AssignedPipelines ignores a pipeline with a missing or invalid configuration", async () => {
  const setup = new Setup();
  const { assigned } = setup;
  const local = { localEndpoint: "http://localhost:1" };
  assigned.assign(assignment(local, { config: undefined }));
  assigned.assign(assignment(local, { config: { ...config, stages: [] } }));
  assertEquals(assigned.invalidIds.size, 1);
  assigned.replaceAll([]);
  assertEquals(assigned.invalidIds.size, 0);
  assertEquals(assigned.pipelineIds, []);
  await setup.close();
});
