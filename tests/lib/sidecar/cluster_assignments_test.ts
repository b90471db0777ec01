/**
 * Goal: a sidecar stays registered with its present data. Method: ClusterAssignments with a
 * coordinator behind a real connection.
 */
import { assert, assertEquals } from "@std/assert";
import { CoordinatorClient } from "../../../clients/coordinator_client.ts";
import { requestIdKey } from "../../../lib/base/metadata_keys.ts";
import { ChannelPool } from "../../../lib/core/net/channel_pool.ts";
import type { Handlers } from "../../../lib/core/net/rpc/handler.ts";
import { RpcServer } from "../../../lib/core/net/rpc/server.ts";
import { AssignedPipelines } from "../../../lib/sidecar/assigned_pipelines.ts";
import {
  ClusterAssignments,
  type ClusterAssignmentsParts,
} from "../../../lib/sidecar/cluster_assignments.ts";
import { RoutingTable } from "../../../lib/sidecar/routing_table.ts";
import type { SidecarCoordinatorMethods } from "../../../proto/messages/sidecar.ts";
import { sidecarService } from "../../../proto/services.ts";
import { FlowWorld } from "../../fixtures/flow/flow_world.ts";
import { edge, pipelineConfig, stage } from "../../fixtures/flow/pipelines.ts";
import { writesAll } from "../../fixtures/flow/world_services.ts";
import { order } from "../../fixtures/flow/world_source.ts";
import { podOf } from "../../fixtures/sidecars/local_instances.ts";
import { until } from "../../fixtures/time/until.ts";

const sidecarId = "pod-1";

/** Runs `work` with cluster assignments, and closes them afterwards. Its coordinator uses `handlers`. */
async function coordinated(
  handlers: Handlers<SidecarCoordinatorMethods>,
  more: Partial<ClusterAssignmentsParts>,
  work: (assignments: ClusterAssignments, world: FlowWorld) => Promise<void>,
): Promise<void> {
  await using server = new RpcServer(undefined, () => {});
  const address = await server.add(sidecarService, handlers)
    .listen("127.0.0.1:0");
  await using coordinator = await CoordinatorClient.connect(
    `http://${address}`,
  );
  const world = new FlowWorld();
  await using pool = new ChannelPool();
  const assigned = new AssignedPipelines({
    flow: world.flow,
    table: new RoutingTable({
      sidecarId,
      pool,
      services: podOf(),
      routers: [],
    }),
    scheduler: world.time,
    drainTimeoutMs: 100,
  });
  const assignments = new ClusterAssignments({
    coordinator,
    assigned,
    sidecarId,
    registration: () => ({
      sidecarId,
      sidecarEndpoint: "http://127.0.0.1:9091",
    }),
    onChange: () => {},
    onRestore: () => {},
    onDiscard: () => {},
    state: () => ({}),
    replaced: () => {},
    heartbeatIntervalMs: 5,
    ...more,
  });
  await assignments.start();
  await work(assignments, world);
  await assignments.close(100);
  assigned.close();
  await world.flow.close();
}

Deno.test("a sidecar registers again, once, if its data have changed", async () => {
  let registrations = 0;
  let beats = 0;
  let podName = "a";
  await coordinated({
    registerSidecar: () => {
      registrations++;
      return { success: true, registrationId: `r${registrations}` };
    },
    heartbeat: () => {
      beats++;
      return { acknowledged: true };
    },
  }, {
    registration: () => ({ sidecarId, podName }),
  }, async () => {
    await until(() => beats > 3);
    assertEquals(registrations, 1);
    podName = "b";
    await until(() => registrations === 2);
    const before = beats;
    await until(() => beats > before);
    assert(registrations === 2);
  });
});

Deno.test("a refresh of the assignments waits for a heartbeat that begins after it", async () => {
  const firstAnswer = Promise.withResolvers<void>();
  let beats = 0;
  await coordinated(
    {
      registerSidecar: () => ({ success: true, registrationId: "r" }),
      heartbeat: async () => {
        if (++beats === 1) await firstAnswer.promise;
        return { acknowledged: true };
      },
    },
    { heartbeatIntervalMs: 600_000 },
    async (assignments) => {
      assignments.nudge();
      await until(() => beats === 1);
      const refreshed = assignments.refresh(600_000);
      firstAnswer.resolve();
      await refreshed;
      assertEquals(beats, 2);
    },
  );
});

Deno.test("a sidecar whose registration was lost registers with a new request id, and repeats its drain", async () => {
  const requestIds: unknown[] = [];
  const told: string[] = [];
  let forgotten = false;
  await coordinated(
    {
      registerSidecar: (_request, { metadata }) => {
        requestIds.push(`${metadata[requestIdKey]?.[0]}`);
        forgotten = false;
        return { success: true, registrationId: `r${requestIds.length}` };
      },
      heartbeat: () => ({ acknowledged: !forgotten }),
      deregisterSidecar: ({ registrationId, drain }) => {
        told.push(`${registrationId} ${drain ? "drains" : "leaves"}`);
        return { success: true };
      },
    },
    {},
    async (assignments) => {
      await assignments.drain(1_000);
      assertEquals(told, ["r1 drains"]);
      forgotten = true;
      await until(() => told.length === 2);
    },
  );
  assertEquals(told, ["r1 drains", "r2 drains", "r2 leaves"]);
  assertEquals(new Set(requestIds).size, 2);
});

Deno.test("a sidecar reports the latest assignment versions at the rate that its lease requires", async () => {
  const known: unknown[] = [];
  await coordinated(
    {
      registerSidecar: () => ({
        success: true,
        registrationId: "r",
        versions: { orders: 7n },
        leaseTtl: { nanos: 15_000_000 },
      }),
      heartbeat: (request) => {
        known.push(request.known?.versions);
        return { acknowledged: true, versions: { orders: 7n + 1n } };
      },
    },
    { heartbeatIntervalMs: 3_600_000 },
    async () => {
      await until(() => known.length >= 3);
    },
  );
  assertEquals(known.slice(0, 3), [
    { orders: 7n },
    { orders: 8n },
    { orders: 8n },
  ]);
});

/** A pipeline in this pod, from "orders" to the sink that is named like it. */
function readerAssignment(id: string) {
  const config = pipelineConfig({
    id,
    stages: [stage("orders", "source"), stage(id, "sink")],
    edges: [edge("orders", id)],
  });
  const stages = config.stages.map(({ id, stageType }) => ({
    stageId: id,
    stageType,
    serviceName: id,
    localEndpoint: "http://127.0.0.1:1",
  }));
  return { pipelineId: id, isLocalComplete: true, stages, config };
}

Deno.test("a sidecar lets no record in between the readers of one answer", async () => {
  const due: string[] = [];
  const handlers = {
    registerSidecar: () => ({ success: true, registrationId: "r" }),
    heartbeat: () => ({
      acknowledged: true,
      commands: due.splice(0).map((id) => ({ assign: readerAssignment(id) })),
    }),
  };
  await coordinated(handlers, {}, async (_, world) => {
    const { flow } = world;
    const source = world.source();
    const setPipeline = flow.setPipeline.bind(flow);
    let pushed = 0;
    flow.setPipeline = (pipeline) => {
      setPipeline(pipeline);
      source.push([order(++pushed)]);
    };
    for (const id of ["a", "b"]) world.serve(id, writesAll);
    due.push("a", "b");
    await until(() => pushed === 2);
    world.time.pass(1_000);
    assertEquals(world.sequencesOf("a").flat(), [1, 2]);
    assertEquals(world.sequencesOf("b").flat(), [1, 2]);
  });
});

/** The restores that a sidecar follows, if its heartbeats get these answers. "lost" makes it register again. */
async function restoresAfter(
  ...answers: (bigint | undefined | "lost")[]
): Promise<number[]> {
  const restores: number[] = [];
  let registrations = 0, beats = 0;
  await coordinated({
    registerSidecar: () => ({
      success: true,
      registrationId: `r${++registrations}`,
    }),
    heartbeat: () => {
      const restoredAt = answers[beats++];
      return restoredAt === "lost" ? {} : { acknowledged: true, restoredAt };
    },
  }, {
    onRestore: (restoredAt) => void restores.push(restoredAt),
  }, () => until(() => beats > answers.length));
  return restores;
}

Deno.test("a sidecar forgets a restore if its cluster is rebuilt empty", async () => {
  assertEquals(await restoresAfter(0n, 41n, "lost", 0n, 0n), [41, 0]);
});

Deno.test("a sidecar keeps a restore at a router of 0.3.0, and at one that lags", async () => {
  assertEquals(await restoresAfter(41n, 0n, "lost", undefined, 41n, 0n), [41]);
});
