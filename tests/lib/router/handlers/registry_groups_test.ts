import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import {
  groupPartitions,
  leaseSweepMs,
} from "../../../../lib/core/cluster/limits.ts";
import { EventType } from "../../../../proto/messages/registry.ts";
import {
  adminService,
  checkpointService,
  registryService,
} from "../../../../proto/services.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
import { until } from "../../../fixtures/consensus/metadata_cluster.ts";
import { pipelineConfig, stage } from "../../../fixtures/flow/pipelines.ts";
import { Heart, ServiceWatch } from "../../../fixtures/state/registry_calls.ts";
import { register } from "../../../fixtures/state/services.ts";
import {
  StateCluster,
  type StateNode,
} from "../../../fixtures/state/state_cluster.ts";

const { methods } = registryService;
const all = Array.from({ length: groupPartitions }, (_, at) => at);

async function join(
  node: StateNode,
  serviceId: string,
  stageId = "",
): Promise<{ generation: bigint; assignedPartitions: number[] }> {
  const { message } = await node.calls.unary(methods.joinGroup, {
    serviceId,
    groupId: "g",
    stageId,
  });
  assertEquals(message.success, true);
  return message;
}

/** A registered service with its heartbeat stream. */
async function member(node: StateNode, serviceId: string) {
  const { registrationId } = await register(node, serviceId);
  const heart = new Heart(node);
  return {
    heart,
    beat: async () => (await heart.say({ serviceId, registrationId })).commands,
  };
}

/** Sends heartbeats until the member has given up its partitions. Returns those that `next` then has. */
async function handOver(
  { replicated: { state } }: StateNode,
  from: { readonly beat: () => Promise<unknown> },
  next: string,
): Promise<number[]> {
  await from.beat();
  await from.beat();
  return await until(() => {
    const { assigned = [] } = state.groups.member("g", next) ?? {};
    return assigned.length > 0 && assigned;
  });
}

/** Creates a pipeline whose stage `out` has this many lanes. */
async function withLanes(node: StateNode, parallelism: number): Promise<void> {
  await node.calls.unary(adminService.methods.createPipeline, {
    config: pipelineConfig({
      stages: [stage("in", "source"), stage("out", "sink", { parallelism })],
    }),
  });
}

Deno.test("joinGroup() divides the partitions, and a member gets its share once the previous owner has given it up", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const a = await member(node, "a");
  const b = await member(node, "b");
  assertEquals(await a.beat(), []);
  const first = await join(node, "a");
  assertEquals(first.assignedPartitions, all);
  const assign = (generation: bigint, partitions: number[]) => ({
    assign: { groupId: "g", partitions, generation },
  });
  assertEquals(await a.beat(), [assign(first.generation, all)]);
  assertEquals(await a.beat(), []);
  const second = await join(node, "b");
  assertEquals(second.assignedPartitions, []);
  assert(second.generation > first.generation);
  const { generation } = second;
  const [revoke, keep, ...none] = await a.beat();
  const given = revoke!.revoke!.partitions;
  assertEquals([given.length, none], [groupPartitions / 2, []]);
  const kept = all.filter((each) => !given.includes(each));
  assertEquals(keep, assign(generation, kept));
  assertEquals(await b.beat(), [assign(generation, [])]);
  assertEquals(await a.beat(), []);
  const { groups } = node.replicated.state;
  await until(() => groups.member("g", "b")!.assigned.length > 0);
  assertEquals(await b.beat(), [assign(generation, given)]);
  await a.heart.end();
  await b.heart.end();
});

Deno.test("a member that keeps its partitions learns of each new generation, and can commit with it", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await withLanes(node, 1);
  const a = await member(node, "a");
  await register(node, "b");
  await join(node, "a", "out");
  await a.beat();
  const { generation } = await join(node, "b", "out");
  assertEquals(await a.beat(), [
    { assign: { groupId: "g", partitions: [0], generation } },
  ]);
  const { methods: { commitGroupOffset } } = checkpointService;
  const commit = async (generation: bigint) =>
    (await node.calls.unary(commitGroupOffset, {
      groupId: "g",
      sourceId: "in",
      offset: 1n,
      serviceId: "a",
      generation,
    })).message.success;
  assertEquals(await commit(generation - 1n), false);
  assertEquals(await commit(generation), true);
  await a.heart.end();
});

Deno.test("leaveGroup() gives the partitions to the remaining members", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const a = await member(node, "a");
  const b = await member(node, "b");
  await join(node, "a");
  await join(node, "b");
  const given = await handOver(node, a, "b");
  await b.beat();
  const leave = (serviceId: string) =>
    node.calls.unary(methods.leaveGroup, { serviceId, groupId: "g" });
  assertEquals((await leave("b")).message.success, true);
  const [revoke, ...none] = await b.beat();
  assertEquals(revoke?.revoke?.partitions, given);
  assertEquals(none, []);
  assertEquals((await a.beat())[0]?.assign?.partitions, all);
  const error = await rejection(leave("b"), Code.NotFound);
  assert(error.message.includes('"b"'), error.message);
  await a.heart.end();
  await b.heart.end();
});

Deno.test("leaveGroup() with a grace period returns when the service has no records in flight", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await register(node, "a");
  await join(node, "a");
  node.activity.set("a", 3);
  let left = false;
  const leaving = node.calls.unary(methods.leaveGroup, {
    serviceId: "a",
    groupId: "g",
    graceful: true,
  }).then(() => left = true);
  await until(() => node.replicated.state.groups.get("g") === undefined);
  assertEquals(left, false);
  node.activity.set("a", 0);
  await leaving;
});

Deno.test("a member with an expired lease loses its partitions to the others", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const a = await member(node, "a");
  const b = await member(node, "b");
  await join(node, "a");
  await join(node, "b");
  await handOver(node, a, "b");
  await b.beat();
  await cluster.time.advance(2_000);
  await a.beat();
  await cluster.time.advance(1_000 + leaseSweepMs);
  await until(() => node.replicated.state.services.get("b")?.expired);
  assertEquals((await a.beat())[0]?.assign?.partitions, all);
  // With its next heartbeat it gets a share again.
  const [revoked] = await b.beat();
  assertEquals(revoked?.revoke?.partitions.length, groupPartitions / 2);
  await until(() => !node.replicated.state.services.get("b")?.expired);
  await handOver(node, a, "b");
  const [assigned] = await b.beat();
  assertEquals(assigned?.assign?.partitions.length, groupPartitions / 2);
  await a.heart.end();
  await b.heart.end();
});

Deno.test("joinGroup() uses the parallelism of the stage that the group serves", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await withLanes(node, 4);
  await register(node, "a");
  const { assignedPartitions } = await join(node, "a", "out");
  assertEquals(assignedPartitions, [0, 1, 2, 3]);
});

Deno.test("joinGroup() fails with NOT_FOUND for an unregistered service", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const error = await rejection(join(node, "nobody"), Code.NotFound);
  assert(error.message.includes('"nobody"'), error.message);
  for (const request of [{ groupId: "g" }, { serviceId: "a" }]) {
    await rejection(
      node.calls.unary(methods.joinGroup, request),
      Code.InvalidArgument,
    );
  }
});

Deno.test("watchServices(), listServices() and getServiceEndpoints() show the partitions of each service", async () => {
  await using cluster = await StateCluster.start(3);
  const node = cluster.node(await cluster.follower());
  const a = await member(cluster.node(await cluster.raft.leader()), "w-a");
  await register(node, "w-b");
  await using watch = new ServiceWatch(node);
  await watch.told(2);
  await join(node, "w-a");
  await join(node, "w-b");
  const given = await handOver(node, a, "w-b");
  const kept = all.filter((each) => !given.includes(each));
  const told = [];
  for (let at = 0; at < 3; at++) {
    const { eventType, service } = await watch.next();
    told.push([
      EventType[eventType],
      service?.identity?.serviceId,
      service?.assignedPartitions,
    ]);
  }
  assertEquals(told, [
    ["PartitionsAssigned", "w-a", all],
    ["PartitionsRevoked", "w-a", given],
    ["PartitionsAssigned", "w-b", given],
  ]);
  const { message: list } = await node.calls.unary(methods.listServices, {});
  const { message: found } = await node.calls.unary(
    methods.getServiceEndpoints,
    { groupId: "g" },
  );
  for (const services of [list.services, found.endpoints]) {
    assertEquals(services.map((each) => each.assignedPartitions), [
      kept,
      given,
    ]);
  }
  await a.heart.end();
});
