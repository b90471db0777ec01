import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { leaderKey } from "../../../../lib/base/metadata_keys.ts";
import type { Metadata } from "../../../../lib/core/cluster/consensus/metadata.ts";
import { PeerGate } from "../../../../lib/core/cluster/consensus/peer_gate.ts";
import { Loopback } from "../../../../lib/core/net/rpc/loopback.ts";
import {
  ClusterHandler,
  type ClusterMetadata,
} from "../../../../lib/router/handlers/cluster/cluster_handler.ts";
import { clusterService } from "../../../../proto/services.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
import {
  steadyLead,
  until,
} from "../../../fixtures/consensus/metadata_cluster.ts";
import { StateCluster } from "../../../fixtures/state/state_cluster.ts";

const { methods } = clusterService;

/** Crashes a follower, and waits until the leader has noticed. */
async function crashMissed(cluster: StateCluster, id: number): Promise<void> {
  const { metadata } = cluster.node(await cluster.raft.leader()).replicated;
  // A new leader has not had an answer from any node yet.
  await until(() =>
    metadata.status().peers.every(({ id, recentActive }) =>
      id === metadata.status().id || recentActive
    )
  );
  await cluster.crash(id);
  await until(() =>
    metadata.status().peers.some((peer) => peer.id === id && !peer.recentActive)
  );
}

Deno.test("removeNode() refuses a live voter that the majority needs, until the dead one is removed", async () => {
  await using cluster = await StateCluster.start(3);
  const [leader, live, dead] = cluster.ids as [number, number, number];
  const { calls, replicated } = cluster.node(leader);
  const remove = (id: number) =>
    calls.unary(methods.removeNode, { nodeId: BigInt(id) });
  await crashMissed(cluster, dead);
  for (const needed of [live, leader]) {
    const refused = await rejection(remove(needed), Code.FailedPrecondition);
    assert(refused.message.includes(`node ${needed}:`), refused.message);
    assert(refused.message.includes(`node ${dead} did not`), refused.message);
  }
  await replicated.upToDate();
  await remove(dead);
  await remove(live);
  assertEquals(replicated.metadata.status().voters, [leader]);
  const last = await rejection(remove(leader), Code.FailedPrecondition);
  assert(last.message.includes("only voter"), last.message);
  await replicated.upToDate();
});

Deno.test("removeNode() of two nodes at once removes one, and refuses the other meanwhile", async () => {
  await using cluster = await StateCluster.start(3, steadyLead);
  const { calls } = cluster.node(await cluster.raft.leader());
  const [one, other] = await Promise.allSettled(
    cluster.ids.slice(1).map((id) =>
      calls.unary(methods.removeNode, { nodeId: BigInt(id) })
    ),
  );
  assertEquals(one!.status, "fulfilled");
  assert(other?.status === "rejected");
  assert(other.reason.message.includes("is in progress"), other.reason.message);
});

Deno.test("removeNode() of the leader hands over the lead, and the next leader removes the node", async () => {
  await using cluster = await StateCluster.start(3, steadyLead);
  const first = await cluster.raft.leader();
  const { metadata } = cluster.node(first).replicated;
  const remove = (id: number) =>
    cluster.node(id).calls.unary(methods.removeNode, { nodeId: BigInt(first) });
  const moved = await rejection(remove(first), Code.Unavailable);
  const second = metadata.role.lead;
  assert(second !== first && second !== 0);
  assertEquals(moved.metadata[leaderKey], [
    `${second} http://node-${second}:1`,
  ]);
  const { message } = await remove(second);
  assertEquals(message.nodes.length, 2);
  assert(message.nodes.every(({ nodeId }) => nodeId !== BigInt(first)));
  await cluster.node(second).replicated.upToDate();
});

Deno.test("removeNode() on a new leader waits for the answers of live nodes", async () => {
  await using cluster = await StateCluster.start(3, steadyLead);
  const first = await cluster.raft.leader();
  const [second, third] = cluster.ids.filter((id) => id !== first) as [
    number,
    number,
  ];
  const { metadata } = cluster.node(first).replicated;
  cluster.raft.isolate(third);
  assert(await metadata.transferLeader(second, 10_000));
  const { calls, replicated } = cluster.node(second);
  await replicated.upToDate();
  const removed = calls.unary(methods.removeNode, { nodeId: BigInt(first) });
  cluster.raft.heal();
  assertEquals((await removed).message.nodes.length, 2);
});

Deno.test("removeNode() on a new leader waits until the earlier log is applied", async () => {
  await using cluster = await StateCluster.start(1, steadyLead);
  const { raft } = cluster;
  const { metadata } = cluster.node(1).replicated;
  await metadata.changeMembership(
    [{ type: "addLearner", nodeId: 4 }],
    "http://node-4:1",
  );
  const applied = Promise.withResolvers<number>();
  let members: Metadata<unknown>["members"] = [];
  const newLeader = {
    role: metadata.role,
    term: metadata.term,
    leader: metadata.leader,
    // The members before and after that.
    get members() {
      return members;
    },
    status: () => metadata.status(),
    propose: () => Promise.reject(),
    read: () => applied.promise,
    changeMembership: (changes) => metadata.changeMembership(changes),
    transferLeader: () => Promise.reject(),
    successor: () => undefined,
    waitForMembers: () => Promise.resolve(),
  } satisfies ClusterMetadata;
  const handler = new ClusterHandler(
    newLeader,
    raft.store(1),
    new PeerGate(raft.node(1).peer),
  );
  const calls = new Loopback().add(clusterService, handler);
  const removed = calls.unary(methods.removeNode, { nodeId: 4n });
  members = metadata.members;
  applied.resolve(metadata.appliedIndex);
  await removed;
  assertEquals(metadata.status().learners, []);
});
