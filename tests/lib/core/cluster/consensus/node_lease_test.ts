import { assert, assertEquals, assertFalse } from "@std/assert";
import {
  NodeLease,
  type NodeLeaseParts,
  nodeRenewalsPerLease,
} from "../../../../../lib/core/cluster/consensus/node_lease.ts";
import {
  leaseSweepMs,
  nodeLeaseMs,
} from "../../../../../lib/core/cluster/limits.ts";
import {
  steadyLead,
  until,
} from "../../../../fixtures/consensus/metadata_cluster.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

interface Held {
  readonly lease: NodeLease;
  /** The values of `held` at each change event. */
  readonly changes: boolean[];
}

function leaseOf(
  cluster: StateCluster,
  nodeId: number,
  leases: NodeLeaseParts["leases"] = cluster.node(nodeId).leases,
  place = { address: `node-${nodeId}` },
): Held {
  const { replicated } = cluster.node(nodeId);
  const changes: boolean[] = [];
  const lease: NodeLease = new NodeLease({
    replicated,
    leases,
    clock: cluster.time,
    scheduler: cluster.time,
    nodeId,
    address: () => place.address,
    changed: () => changes.push(lease.held),
  });
  lease.start();
  return { lease, changes };
}

function liveOn(cluster: StateCluster, id: number): number[] {
  return cluster.node(id).replicated.state.nodes.list()
    .filter(({ expired }) => !expired).map(({ nodeId }) => nodeId);
}

Deno.test("NodeLease holds while it is renewed, and close() ends it at once", async () => {
  await using cluster = await StateCluster.start(1);
  const { lease, changes } = leaseOf(cluster, 1);
  await until(() => lease.held);
  assertEquals(liveOn(cluster, 1), [1]);
  const { generation } = cluster.node(1).replicated.state.nodes;
  await cluster.time.advance(2 * nodeLeaseMs);
  assert(lease.held);
  assertEquals(cluster.node(1).replicated.state.nodes.generation, generation);
  assertEquals(changes, [true]);
  await lease.close();
  assertFalse(lease.held);
  assertEquals(liveOn(cluster, 1), []);
});

Deno.test("NodeLease ends without contact to the cluster, before other nodes count it as expired", async () => {
  // A new leader would restart every lease.
  await using cluster = await StateCluster.start(3, steadyLead);
  const leader = await cluster.raft.leader();
  const away = await cluster.follower();
  const staying = leaseOf(cluster, leader);
  const leaving = leaseOf(cluster, away);
  await until(() => staying.lease.held && leaving.lease.held);
  cluster.raft.isolate(away);
  while (leaving.lease.held) {
    assert(liveOn(cluster, leader).includes(away));
    await cluster.time.advance(leaseSweepMs);
  }
  assertEquals(leaving.changes, [true, false]);
  await cluster.passUntil(() => !liveOn(cluster, leader).includes(away));
  assert(staying.lease.held);
  cluster.raft.heal();
  await cluster.passUntil(
    () => leaving.lease.held && liveOn(cluster, leader).length === 2,
  );
  await leaving.lease.close();
  await staying.lease.close();
});

Deno.test("NodeLease counts from its request, never revives an ended lease, and then takes a longer one", async () => {
  await using cluster = await StateCluster.start(3, steadyLead);
  const { time } = cluster, leader = await cluster.raft.leader();
  const answers: (() => void)[] = [];
  const { lease } = leaseOf(cluster, leader, {
    renew: () =>
      new Promise((resolve) =>
        answers.push(() => resolve({ kind: "renewed", lastsMs: nodeLeaseMs }))
      ),
  });
  const first = await until(() => lease.current);
  await time.advance(nodeLeaseMs / nodeRenewalsPerLease);
  await until(() => answers.length === 1);
  await time.advance(nodeLeaseMs / 3);
  answers[0]!();
  await until(() => first.leftMs() === nodeLeaseMs * 2 / 3);
  await cluster.passUntil(() => first.leftMs() <= 0);
  for (const answer of answers) answer();
  await cluster.passUntil(() => lease.held);
  assert(first.leftMs() <= 0);
  const [node] = cluster.node(leader).replicated.state.nodes.list();
  assertEquals(node!.registrationId, lease.current!.id);
  assertEquals(node!.leaseTtlMs, 2 * nodeLeaseMs);
  const second = lease.current!;
  await cluster.passUntil(() => second.leftMs() <= 0 && lease.held);
  assert(lease.current!.leftMs() > 2 * nodeLeaseMs);
  await lease.close();
});

Deno.test("NodeLease of a router without others does not end", async () => {
  await using cluster = await StateCluster.start(1);
  const { lease } = leaseOf(cluster, 1, { renew: () => new Promise(() => {}) });
  const first = await until(() => lease.current);
  await cluster.time.advance(10 * nodeLeaseMs);
  assertEquals(first.leftMs(), Infinity);
  await lease.close();
});

Deno.test("NodeLease registers its node again if the registration was replaced, as by a snapshot", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const { lease, changes } = leaseOf(cluster, 1);
  await until(() => lease.held);
  await replicated.change("replace", {
    registerNode: {
      node: {
        nodeId: 1,
        address: "node-1",
        registrationId: "other",
        leaseTtlMs: nodeLeaseMs,
      },
    },
  });
  await cluster.passUntil(
    () => replicated.state.nodes.list()[0]?.registrationId !== "other",
  );
  await until(() => lease.held);
  assertEquals(changes, [true, false, true]);
  await lease.close();
});

Deno.test("NodeLease ends before its next renewal if the state has lost it, and registers again", async () => {
  await using cluster = await StateCluster.start(1);
  const { lease } = leaseOf(cluster, 1);
  const { id } = await until(() => lease.current);
  lease.endIfUnlisted();
  assert(lease.held);
  await cluster.node(1).replicated.change("remove the lease", {
    deregisterNode: { nodeId: 1, registrationId: id },
  });
  lease.endIfUnlisted();
  assertFalse(lease.held);
  await cluster.passUntil(() => lease.held);
  assertEquals(liveOn(cluster, 1), [1]);
  await lease.close();
});
