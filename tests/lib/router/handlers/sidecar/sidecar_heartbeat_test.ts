/** The heartbeats of sidecars, and the changes of assignments that they return. */
import { assert, assertEquals } from "@std/assert";
import { msOf, timestampOf } from "../../../../../lib/base/wire_time.ts";
import { ReplicatedState } from "../../../../../lib/core/cluster/consensus/replicated_state.ts";
import {
  leaseRenewalsWaitMs,
  leaseSweepMs,
} from "../../../../../lib/core/cluster/limits.ts";
import { Loopback } from "../../../../../lib/core/net/rpc/loopback.ts";
import { SidecarHandler } from "../../../../../lib/router/handlers/sidecar/sidecar_handler.ts";
import type { Answer } from "../../../../../proto/messages/state.ts";
import { adminService, sidecarService } from "../../../../../proto/services.ts";
import { until } from "../../../../fixtures/consensus/metadata_cluster.ts";
import {
  edge,
  pipelineConfig,
  stage,
} from "../../../../fixtures/flow/pipelines.ts";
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
import { Code } from "../../../../../lib/base/errors.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { SidecarCoordinatorImpl } from "../../../../../lib/router/handlers/sidecar/sidecar_coordinator.ts";

const { methods } = sidecarService;

Deno.test("heartbeat() returns each change of the assignments once, whichever node answers", async () => {
  await using cluster = await StateCluster.start(3);
  const [a, b, c] = cluster.ids.map((id) => cluster.node(id));
  const next = (node: StateNode) => beaten(cluster, node, { sidecarId: "s" });
  await enter(a!, "s", ["in", "out"]);
  assertEquals(inShort(await next(a!)), []);
  await create(a!);
  assertEquals(inShort(await next(b!)), ["assign orders in,out"]);
  assertEquals(inShort(await next(c!)), []);
  await a!.calls.unary(adminService.methods.disablePipeline, {
    pipelineId: "orders",
    leave: true,
  });
  await create(b!, pipelineConfig({ id: "more" }));
  const { commands } = await next(a!);
  assertEquals(commands[0]?.revoke, {
    pipelineId: "orders",
    drainFirst: true,
    disabled: true,
  });
  assertEquals(commands[1]?.assign?.pipelineId, "more");
  assertEquals(commands.length, 2);
  await cluster.crash(await cluster.raft.leader());
  const survivor = cluster.node(await cluster.follower());
  assertEquals(inShort(await next(survivor)), []);
});

/** A replicated state whose caller cancels just before sent assignments are recorded. */
class GoneWhenTold extends ReplicatedState {
  readonly gone = new AbortController();

  override change(
    ...[action, command, ...rest]: Parameters<ReplicatedState["change"]>
  ): Promise<Answer> {
    if (command.tellSidecar) this.gone.abort();
    return super.change(action, command, ...rest);
  }
}

/** A replicated state in which a pipeline is updated just before sent assignments are recorded. */
class UpdatedWhenTold extends ReplicatedState {
  readonly #update: () => Promise<unknown>;

  constructor({ replicated }: StateNode, update: () => Promise<unknown>) {
    super(replicated.metadata, replicated.state);
    this.#update = update;
  }

  override async change(
    ...[action, command, ...rest]: Parameters<ReplicatedState["change"]>
  ): Promise<Answer> {
    if (command.tellSidecar) await this.#update();
    return await super.change(action, command, ...rest);
  }
}

Deno.test("heartbeat() returns stages and configuration of one pipeline version, also during an update", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await enter(node, "s", ["in", "out"]);
  await create(node);
  const replicated = new UpdatedWhenTold(
    node,
    () =>
      node.calls.unary(adminService.methods.updatePipeline, {
        pipelineId: "orders",
        config: pipelineConfig({
          stages: [stage("in", "source"), stage("other", "sink")],
          edges: [edge("in", "other")],
        }),
      }),
  );
  const { message } = await new Loopback()
    .add(sidecarService, new SidecarHandler(replicated, node.leases))
    .unary(methods.heartbeat, { sidecarId: "s" });
  const { stages, config } = message.commands[0]!.assign!;
  assertEquals(stages.map(({ stageId }) => stageId), ["in", "out"]);
  assertEquals(config?.stages.map(({ id }) => id), ["in", "out"]);
});

Deno.test("heartbeat() repeats changes if the caller cancelled before the answer", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await enter(node, "s", ["in", "out"]);
  await create(node);
  const { metadata, state } = node.replicated;
  const replicated = new GoneWhenTold(metadata, state);
  const { signal } = replicated.gone;
  await new Loopback()
    .add(sidecarService, new SidecarHandler(replicated, node.leases))
    .unary(methods.heartbeat, { sidecarId: "s" }, { signal });
  assertEquals(inShort(await beat(node, { sidecarId: "s" })), [
    "assign orders in,out",
  ]);
});

Deno.test("heartbeat() uses the versions that the sidecar reports, without a log entry", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const { registrationId } = await enter(node, "s", ["in", "out"]);
  await create(node);
  const { metadata } = node.replicated;
  const { commit } = metadata.status();
  const next = (versions: { [id: string]: bigint }) =>
    beat(node, { sidecarId: "s", registrationId, known: { versions } });
  const first = await next({});
  assertEquals(inShort(first), ["assign orders in,out"]);
  // The answer was lost, so the sidecar still reports nothing.
  assertEquals(inShort(await next({})), ["assign orders in,out"]);
  assertEquals(inShort(await next(first.versions)), []);
  assertEquals(inShort(await next({ ...first.versions, gone: 1n })), [
    "revoke gone",
  ]);
  assertEquals(metadata.status().commit, commit);
});

Deno.test("heartbeat() returns the new configuration if only a setting of a stage changed", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await create(node);
  const { initialAssignments } = await enter(node, "s", ["in", "out"]);
  const [first] = initialAssignments;
  assertEquals(first?.config?.stages.map(({ id }) => id), ["in", "out"]);
  await node.calls.unary(adminService.methods.updatePipeline, {
    pipelineId: "orders",
    config: pipelineConfig({
      stages: [
        stage("in", "source"),
        stage("out", "sink", { parallelism: 7 }),
      ],
    }),
  });
  const { commands } = await beat(node, { sidecarId: "s" });
  const assigned = commands[0]?.assign;
  assertEquals(assigned?.config?.stages[1]?.parallelism, 7);
  assert(assigned!.pipelineVersion > first!.pipelineVersion);
  assertEquals(assigned!.stages, first!.stages);
});

Deno.test("heartbeat() acknowledges only the current registration", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const acknowledged = async (registrationId?: string, sidecarId = "s") =>
    (await beat(node, { sidecarId, registrationId: registrationId ?? "" }))
      .acknowledged;
  const old = await enter(node, "s", ["in"]);
  assertEquals(await acknowledged(old.registrationId), true);
  const present = await enter(node, "s", ["in"]);
  assertEquals(await acknowledged(old.registrationId), false);
  assertEquals(await acknowledged(present.registrationId), true);
  assertEquals(await acknowledged(), true);
  assertEquals(await acknowledged("x", "nobody"), false);
  assertEquals(await acknowledged("", "nobody"), false);
});

Deno.test("heartbeat() of a replaced registration names the new holder of the id while it is alive", async () => {
  await using cluster = await StateCluster.start(3);
  const node = cluster.node(await cluster.follower());
  const { sidecars } = node.replicated.state;
  const enterAt = (port: number) =>
    enter(node, "s", [], { sidecarEndpoint: `http://s:${port}` });
  const first = await enterAt(1);
  const refused = async () => {
    const { registrationId } = first;
    const answer = await beaten(cluster, node, {
      sidecarId: "s",
      registrationId,
    });
    assertEquals(answer.acknowledged, false);
    return answer.replacedBy;
  };
  await enterAt(2);
  assertEquals(await refused(), "http://s:2");
  await cluster.time.advance(3_000 + leaseSweepMs);
  await until(() => sidecars.get("s")?.expired);
  assertEquals(await refused(), "");
  await cluster.time.advance(3_000 + leaseSweepMs);
  await until(() => sidecars.get("s") === undefined);
  assertEquals(await refused(), "");
});

Deno.test("heartbeat() names no holder if the refused registration is newer, as after a restore", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const older = await enter(node, "s", []);
  const { registeredAt } = older;
  const registeredAtMs = node.replicated.state.sidecars.get("s")!
    .registeredAtMs;
  assertEquals(msOf(registeredAt), registeredAtMs);
  const holderOf = async (ms: number, registrationId = "another") => {
    const request = { registrationId, registeredAt: timestampOf(ms) };
    const answer = await beat(node, { sidecarId: "s", ...request });
    return [answer.acknowledged, answer.replacedBy];
  };
  assertEquals(await holderOf(registeredAtMs), [false, "http://s:15001"]);
  assertEquals(await holderOf(registeredAtMs + 1), [false, ""]);
  const { registrationId } = older;
  assertEquals(await holderOf(registeredAtMs + 1, registrationId), [true, ""]);
});

Deno.test("heartbeat() removes the assignments of a broken service, and returns them once it works", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await enter(node, "s", ["in", "out"]);
  await create(node);
  const next = (healthy: boolean) =>
    beat(node, {
      sidecarId: "s",
      serviceHealth: [
        { serviceName: "in", healthy: true },
        { serviceName: "out", healthy },
        { serviceName: "unknown", healthy: false },
      ],
    });
  const { metadata } = node.replicated;
  assertEquals(inShort(await next(true)), ["assign orders in,out"]);
  const changed = await next(false);
  assert(changed.commands.length > 0);
  assertEquals(inShort(changed).includes("assign orders in,out"), false);
  const { commit } = metadata.status();
  assertEquals(inShort(await next(false)), []);
  assertEquals(metadata.status().commit, commit);
  assertEquals(inShort(await next(true)), ["assign orders in,out"]);
});

for (const role of ["leader", "follower"]) {
  Deno.test(`heartbeats at a ${role} read together, and see a change that came after the last read`, async () => {
    await using cluster = await StateCluster.start(3);
    const leader = cluster.node(await cluster.raft.leader());
    const node = role === "leader"
      ? leader
      : cluster.node(await cluster.follower());
    const { registrationId } = await enter(leader, "s", ["in", "out"]);
    const request = { sidecarId: "s", registrationId, known: {} };
    const readAtMs: number[] = [];
    const upToDate = node.replicated.upToDate.bind(node.replicated);
    await node.leases.readInRound(new AbortController().signal);
    await create(leader);
    node.replicated.upToDate = (signal) => {
      readAtMs.push(cluster.time.monotonicMs());
      return upToDate(signal);
    };
    const dueMs = cluster.time.monotonicMs() + leaseRenewalsWaitMs;
    const answers: string[][] = [];
    for (let i = 0; i < 10; i++) {
      void beat(node, request).then((answer) => answers.push(inShort(answer)));
      await cluster.time.advance(leaseRenewalsWaitMs / 10);
    }
    // Time stands still, so the renewals cannot wait for a second round.
    while (answers.length < 10) await cluster.time.advance(0);
    assertEquals(answers, Array(10).fill(["assign orders in,out"]));
    assertEquals(readAtMs, Array(10).fill(dueMs));
    assertEquals(cluster.renewalCalls, role === "leader" ? [] : [10]);
  });
}

Deno.test("a leader without a majority acknowledges no heartbeat", async () => {
  await using cluster = await StateCluster.start(3);
  const id = await cluster.raft.leader();
  const { registrationId } = await enter(cluster.node(id), "s", []);
  const request = { sidecarId: "s", registrationId, known: {} };
  assert((await beaten(cluster, cluster.node(id), request)).acknowledged);
  cluster.raft.isolate(id);
  await rejection(beaten(cluster, cluster.node(id), request), Code.Unavailable);
});

Deno.test("a single router answers heartbeats without a read, until its node stops", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const { registrationId } = await enter(node, "s", ["in", "out"]);
  const request = { sidecarId: "s", registrationId, known: {} };
  await create(node);
  node.replicated.upToDate = () => Promise.reject(new Error("a read"));
  assertEquals(inShort(await beat(node, request)), ["assign orders in,out"]);
  Reflect.deleteProperty(node.replicated, "upToDate");
  await cluster.raft.crash(1);
  await rejection(beat(node, request), Code.Unavailable);
});

Deno.test("a program that edits an answer of the coordinator changes no later answer", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await enter(node, "s", ["in", "out"]);
  await create(node);
  const coordinator = new SidecarCoordinatorImpl(node.replicated, node.leases);
  const config = async () => {
    const answer = await coordinator.heartbeat({ sidecarId: "s", known: {} });
    return answer.commands![0]!.assign!.config!;
  };
  Object.assign(await config(), { id: "edited" });
  assertEquals((await config()).id, "orders");
});
