import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { requestIdKey } from "../../../../../lib/base/metadata_keys.ts";
import {
  leaseRenewalsWaitMs,
  leaseSweepMs,
} from "../../../../../lib/core/cluster/limits.ts";
import { noteDiscard } from "../../../../../lib/router/dead_letters/discard_notes.ts";
import type { MessageInit } from "../../../../../proto/codec.ts";
import {
  EventType,
  type PipelineAssignmentEvent,
  type WatchAssignmentsRequest,
} from "../../../../../proto/messages/sidecar.ts";
import { adminService, sidecarService } from "../../../../../proto/services.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { until } from "../../../../fixtures/consensus/metadata_cluster.ts";
import {
  edge,
  pipelineConfig,
  stage,
} from "../../../../fixtures/flow/pipelines.ts";
import { Feed } from "../../../../fixtures/net/feed.ts";
import {
  beat,
  beaten,
  create,
  enter,
  inShort,
} from "../../../../fixtures/sidecars/sidecar_calls.ts";
import {
  StateCluster,
  type StateNode,
} from "../../../../fixtures/state/state_cluster.ts";

const { methods } = sidecarService;

Deno.test("registerSidecar() refuses a sidecar with 100,000 services before it reaches the log", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const { appliedIndex } = node.replicated.metadata;
  const names = Array.from({ length: 100_000 }, (_, at) => `service-${at}`);
  const error = await rejection(
    enter(node, "a", names),
    Code.InvalidArgument,
  );
  assertEquals(error.details[0]?.field, "local_services");
  assertEquals(node.replicated.metadata.appliedIndex, appliedIndex);
});

Deno.test("registerSidecar() adds a sidecar on every node, and returns its assignments", async () => {
  await using cluster = await StateCluster.start(3);
  const node = cluster.node(await cluster.follower());
  await create(node);
  const first = await enter(node, "a", ["in", "out"]);
  assertEquals(first.success, true);
  assertEquals(first.leaseTtl, { seconds: 3n, nanos: 0 });
  const [assignment] = first.initialAssignments;
  assertEquals(assignment?.pipelineId, "orders");
  assertEquals(assignment?.isLocalComplete, true);
  assertEquals(assignment?.stages.map(({ stageId }) => stageId), ["in", "out"]);
  assertEquals(Object.keys(first.versions), ["orders"]);
  await until(() =>
    cluster.ids.every((id) =>
      cluster.node(id).replicated.state.sidecars.get("a") !== undefined
    )
  );
  // Assignments in the answer to the registration are not repeated.
  const { registrationId } = first;
  for (const known of [undefined, { versions: first.versions }]) {
    const request = { sidecarId: "a", registrationId, known };
    assertEquals(inShort(await beaten(cluster, node, request)), []);
  }
});

Deno.test("registerSidecar() repeated with one request id is one registration", async () => {
  await using cluster = await StateCluster.start(1);
  const { calls } = cluster.node(1);
  const metadata = { [requestIdKey]: new Uint8Array(16).fill(4) };
  const ids = new Set<string>();
  for (let time = 0; time < 2; time++) {
    const { message } = await calls.unary(
      methods.registerSidecar,
      { sidecarId: "a", sidecarEndpoint: "http://a:1" },
      { metadata },
    );
    ids.add(message.registrationId);
  }
  assertEquals(ids.size, 1);
});

Deno.test("registerSidecar() repeated after a lost answer returns the current assignments", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const metadata = { [requestIdKey]: new Uint8Array(16).fill(4) };
  /** Repeats the call, as after a lost answer. */
  const again = async (): Promise<string[]> => {
    const { message } = await node.calls.unary(
      methods.registerSidecar,
      {
        sidecarId: "a",
        sidecarEndpoint: "http://a:1",
        localServices: ["in", "out"].map((serviceName) => ({
          serviceName,
          localEndpoint: "http://localhost",
        })),
      },
      { metadata },
    );
    return Object.keys(message.versions);
  };
  assertEquals(await again(), []);
  await create(node);
  assertEquals(await again(), ["orders"]);
  assertEquals(inShort(await beat(node, { sidecarId: "a" })), []);
  await node.calls.unary(adminService.methods.disablePipeline, {
    pipelineId: "orders",
  });
  assertEquals(await again(), []);
  assertEquals(inShort(await beat(node, { sidecarId: "a" })), []);
});

Deno.test("registerSidecar() names a malformed field", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const faults: [string, () => Promise<unknown>][] = [
    ["sidecar_id", () => enter(node, "", [])],
    ...["", "http://", "http://256.1.1.1:1", "http://$POD_IP:1"].map(
      (sidecarEndpoint): [string, () => Promise<unknown>] => [
        "sidecar_endpoint",
        () => enter(node, "a", [], { sidecarEndpoint }),
      ],
    ),
    ["local_services.service_name", () => enter(node, "a", [""])],
    [
      "heartbeat_interval",
      () =>
        enter(node, "a", [], { heartbeatInterval: { seconds: -1n, nanos: 0 } }),
    ],
  ];
  for (const [field, call] of faults) {
    const error = await rejection(call(), Code.InvalidArgument);
    assertEquals(error.details[0]?.field, field);
  }
  assertEquals(node.replicated.state.sidecars.size, 0);
});

Deno.test("the stages of a sidecar with an expired lease move within a lease and a sweep", async () => {
  await using cluster = await StateCluster.start(3);
  const node = cluster.node(await cluster.raft.leader());
  await create(
    node,
    pipelineConfig({
      stages: [
        stage("in", "source"),
        stage("mid", "transform"),
        stage("out", "sink"),
      ],
      edges: [edge("in", "mid"), edge("mid", "out")],
    }),
  );
  await enter(node, "source", ["in"]);
  await enter(node, "first", ["mid", "out"]);
  await enter(node, "second", ["mid", "out"]);
  const { assignments, sidecars } = node.replicated.state;
  const runs = (id: string) => assignments.of(id).length > 0;
  assertEquals(runs("first"), !runs("second"));
  const [loser, heir] = runs("first")
    ? ["first", "second"] as const
    : ["second", "first"] as const;
  await cluster.time.advance(2_000);
  for (const sidecarId of ["source", heir]) {
    await beaten(cluster, node, { sidecarId });
  }
  await cluster.time.advance(1_000 + leaseSweepMs);
  await until(() => sidecars.get(loser)?.expired);
  const told = await beaten(cluster, node, { sidecarId: heir });
  assertEquals(inShort(told), ["assign orders mid,out"]);
  const { commands } = await beaten(cluster, node, { sidecarId: "source" });
  const mid = commands[0]?.assign?.stages.find(({ stageId }) =>
    stageId === "mid"
  );
  assertEquals(mid?.remoteSidecar?.sidecarId, heir);
});

Deno.test("deregisterSidecar() removes a sidecar, and with drain first stops new assignments", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await create(node);
  const { registrationId } = await enter(node, "s", ["in", "out"]);
  const leave = (drain: boolean, registrationId = "") =>
    node.calls.unary(
      methods.deregisterSidecar,
      { sidecarId: "s", drain, registrationId },
      { metadata: { [requestIdKey]: new Uint8Array(16).fill(8) } },
    );
  await leave(true);
  const moved = await beat(node, { sidecarId: "s" });
  assertEquals(inShort(moved), ["revoke orders", "drain true"]);
  // The pipeline is enabled, so another sidecar may run it.
  assertEquals(moved.commands[0]?.revoke?.disabled, false);
  assertEquals(inShort(await beat(node, { sidecarId: "s" })), []);
  await rejection(leave(false, "another"), Code.FailedPrecondition);
  for (let time = 0; time < 2; time++) {
    assertEquals((await leave(false, registrationId)).message.success, true);
  }
  assertEquals((await beat(node, { sidecarId: "s" })).acknowledged, false);
  const error = await rejection(leave(false), Code.NotFound);
  assert(error.message.includes('"s"'), error.message);
});

Deno.test("watchPipelineAssignments() returns the current assignments, and then each change", async () => {
  await using cluster = await StateCluster.start(3);
  const node = cluster.node(await cluster.follower());
  const leader = cluster.node(await cluster.raft.leader());
  const leaving = new AbortController();
  const watch = (sidecarId: string): AsyncIterator<PipelineAssignmentEvent> => {
    const requests = new Feed<MessageInit<WatchAssignmentsRequest>>();
    requests.push({ sidecarId });
    return node.calls.stream(methods.watchPipelineAssignments, requests, {
      signal: leaving.signal,
    })[Symbol.asyncIterator]();
  };
  const error = await rejection(watch("s").next(), Code.NotFound);
  assert(error.message.includes('"s"'), error.message);
  await create(leader);
  await enter(leader, "s", ["in", "out"]);
  await cluster.time.advance(leaseRenewalsWaitMs);
  const events = watch("s");
  const told = async () => {
    const { eventType, assignment } = (await events.next()).value;
    return `${EventType[eventType]} ${assignment?.pipelineId}`;
  };
  assertEquals(await told(), "Assigned orders");
  // The first change right after the initial ones must not be missed.
  await create(leader, pipelineConfig({ id: "more" }));
  await enter(leader, "other", ["else"]);
  await leader.calls.unary(adminService.methods.updatePipeline, {
    pipelineId: "more",
    config: pipelineConfig({
      id: "more",
      stages: [
        stage("in", "source"),
        stage("end", "sink", {
          serviceSelector: stage("out", "sink").serviceSelector,
          ownKeys: false,
        }),
      ],
      edges: [edge("in", "end")],
    }),
  });
  await leader.calls.unary(adminService.methods.disablePipeline, {
    pipelineId: "orders",
    leave: true,
  });
  assertEquals(
    [await told(), await told(), await told()],
    ["Assigned more", "Updated more", "Revoked orders"],
  );
  // The sidecar no longer has "orders", so it hears only of the second discard.
  for (const id of ["orders", "more"]) await noteDiscard(leader.replicated, id);
  assertEquals(await told(), "Updated more");
  const { discards } = await beat(leader, { sidecarId: "s" });
  assertEquals(Object.keys(discards), ["more"]);
  leaving.abort();
  await events.return?.();
});

for (
  const { code, lose } of [
    {
      code: Code.FailedPrecondition,
      lose: async (node: StateNode) => void await enter(node, "s", []),
    },
    {
      code: Code.NotFound,
      lose: async (node: StateNode) =>
        void await node.calls.unary(methods.deregisterSidecar, {
          sidecarId: "s",
        }),
    },
  ]
) {
  Deno.test(`watchPipelineAssignments() ends with ${Code[code]} when its registration is lost`, async () => {
    await using cluster = await StateCluster.start(1);
    const node = cluster.node(1);
    await create(node);
    const { registrationId } = await enter(node, "s", ["in", "out"]);
    const watch = () => {
      const requests = new Feed<MessageInit<WatchAssignmentsRequest>>();
      requests.push({ sidecarId: "s", registrationId });
      return node.calls.stream(methods.watchPipelineAssignments, requests)
        [Symbol.asyncIterator]();
    };
    const events = watch();
    assertEquals((await events.next()).value?.eventType, EventType.Assigned);
    // Another registration and a health change do not end the stream.
    await enter(node, "other", ["in"]);
    await beat(node, {
      sidecarId: "s",
      serviceHealth: [{ serviceName: "out", healthy: false }],
    });
    assertEquals((await events.next()).value?.eventType, EventType.Updated);
    await lose(node);
    const ended = async (): Promise<void> => {
      while (!(await events.next()).done);
    };
    for (const call of [ended(), watch().next()]) {
      const error = await rejection(call, code);
      assert(error.message.includes('"s"'), error.message);
    }
  });
}
