import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import type { Hello } from "../../../../../lib/core/cluster/consensus/transport.ts";
import { draft } from "../../../../../lib/core/cluster/raft/message.ts";
import { StorageError } from "../../../../../lib/core/cluster/store/storage_error.ts";
import { ListMachine } from "../../../../fixtures/consensus/list_machine.ts";
import {
  MetadataCluster,
  steadyLead,
  until,
} from "../../../../fixtures/consensus/metadata_cluster.ts";
import { snapshotOf } from "../../../../fixtures/consensus/outgoing_snapshot.ts";

/** A cluster whose leader stays the same. */
function startCluster(): Promise<MetadataCluster<string, ListMachine>> {
  return MetadataCluster.start(3, () => new ListMachine(), steadyLead);
}

/** A cluster whose follower has acknowledged everything to the leader, and the Hello of that follower. */
async function acknowledged(
  cluster: MetadataCluster<string, ListMachine>,
): Promise<{ leader: number; hello: Hello }> {
  const leader = await cluster.leader();
  const metadata = cluster.metadata(leader);
  const follower = cluster.ids.find((id) => id !== leader)!;
  await metadata.propose(new Uint8Array([1]));
  await until(() => {
    const { peers, commit } = metadata.status();
    return peers.find(({ id }) => id === follower)!.match === commit;
  });
  const nodeInfo = cluster.node(follower).peer.nodeInfo();
  return { leader, hello: { ...nodeInfo, version: 1, stream: 1 } };
}

function refused(admit: () => void): Code {
  return assertThrows(admit, ConveyorError).code;
}

Deno.test("RaftPeer.admit() refuses a log that lacks acknowledged entries", async () => {
  await using cluster = await startCluster();
  const { leader, hello } = await acknowledged(cluster);
  const { peer } = cluster.node(leader);
  peer.admit(hello, true);
  const { lastIndex, term } = hello;
  const shorter = { ...hello, lastIndex: lastIndex - 1 };
  assertEquals(refused(() => peer.admit(shorter, true)), Code.DataLoss);
  // A wiped disk has lost the term too.
  for (const before of [0, term - 1]) {
    const wiped = { ...hello, lastIndex: 0, term: before };
    assertEquals(refused(() => peer.admit(wiped, true)), Code.DataLoss);
  }
  // In a later term another leader may have shortened the log.
  peer.admit({ ...shorter, term: term + 1 }, true);
});

Deno.test("RaftPeer.admit() does not check the log on streams without messages", async () => {
  await using cluster = await startCluster();
  const { leader, hello } = await acknowledged(cluster);
  const none = { ...hello, lastIndex: 0, lastTerm: 0, term: 0 };
  cluster.node(leader).peer.admit(none, false);
});

Deno.test("RaftPeer.admit() refuses unknown and removed nodes", async () => {
  await using cluster = await startCluster();
  const { leader, hello } = await acknowledged(cluster);
  const { peer } = cluster.node(leader);
  const stranger = { ...hello, nodeId: 9, memberAt: 0, address: "" };
  assertEquals(refused(() => peer.admit(stranger, true)), Code.NotFound);
  await cluster.metadata(leader).changeMembership([
    { type: "removeNode", nodeId: hello.nodeId },
  ]);
  assertEquals(
    refused(() => peer.admit(hello, true)),
    Code.FailedPrecondition,
  );
});

Deno.test("RaftPeer.admit() accepts a removed node until the joint membership has ended", async () => {
  await using cluster = await startCluster();
  const { leader, hello } = await acknowledged(cluster);
  const { peer } = cluster.node(leader);
  const other = cluster.ids.find((id) => id !== leader && id !== hello.nodeId)!;
  await cluster.crash(other);
  // Without the other node and the new one, there is no majority to end the joint membership.
  await cluster.metadata(leader).changeMembership([
    { type: "removeNode", nodeId: hello.nodeId },
    { type: "addNode", nodeId: 9 },
  ], "http://node-9:1");
  peer.admit({ ...hello, lastIndex: hello.lastIndex + 1 }, true);
  await cluster.boot(other);
  await until(() =>
    cluster.metadata(leader).status().votersOutgoing.length === 0
  );
  assertEquals(
    refused(() => peer.admit(hello, true)),
    Code.FailedPrecondition,
  );
});

Deno.test("RaftPeer.admit() accepts a member that was added after the last entry that this node has applied", async () => {
  await using cluster = await startCluster();
  const { leader, hello } = await acknowledged(cluster);
  const { peer } = cluster.node(leader);
  const { appliedIndex } = cluster.metadata(leader);
  const later = {
    ...hello,
    nodeId: 9,
    address: "http://node-9:1",
    memberAt: appliedIndex + 1,
  };
  peer.admit(later, true);
  // This node has applied that entry, so it knows the members.
  const now = { ...later, memberAt: appliedIndex };
  assertEquals(refused(() => peer.admit(now, true)), Code.NotFound);
  const nowhere = { ...later, address: "" };
  assertEquals(refused(() => peer.admit(nowhere, true)), Code.NotFound);
});

Deno.test("RaftPeer.nodeInfo() contains the address of the node as long as it is a member", async () => {
  await using cluster = await startCluster();
  const { leader, hello } = await acknowledged(cluster);
  assertEquals(hello.address, `http://node-${hello.nodeId}:1`);
  await cluster.metadata(leader).changeMembership([
    { type: "removeNode", nodeId: leader },
  ]);
  const { address, memberAt } = cluster.node(leader).peer.nodeInfo();
  assertEquals([address, memberAt], ["", 0]);
});

Deno.test("RaftPeer.receiveSnapshot() stops a node whose disk fails", async () => {
  await using cluster = await startCluster();
  const leader = await cluster.leader();
  const id = cluster.ids.find((each) => each !== leader)!;
  const { peer, failed } = cluster.node(id);
  const reason = new StorageError("writeFailed", "the disk is broken");
  cluster.store(id).receiveSnapshot = () =>
    Promise.resolve({
      chunks: 0,
      write: () => Promise.reject(reason),
      finish: () => Promise.resolve(),
    });
  const receiver = await peer.receiveSnapshot(snapshotOf(10).manifest);
  await assertRejects(() => receiver.write(0, new Uint8Array(10)));
  assertEquals(await failed, reason);
});

for (const type of ["MsgApp", "MsgReadIndexResp"] as const) {
  Deno.test(`RaftPeer.receive() does not follow a leader whose ${type} contradicts applied entries`, async () => {
    await using cluster = await startCluster();
    const { leader, hello: { nodeId, term, lastIndex } } = await acknowledged(
      cluster,
    );
    const { peer, metadata } = cluster.node(nodeId), forks: number[] = [];
    const other = cluster.ids.find((id) => id !== leader && id !== nodeId)!;
    peer.admit({
      ...cluster.node(other).peer.nodeInfo(),
      version: 1,
      stream: 1,
    }, false);
    peer.history.onFork = (id) => forks.push(id);
    await metadata.read();
    const message = (at: number) => ({
      ...draft(type, other, nodeId, at),
      index: lastIndex,
      logTerm: term + 5,
    });
    // A former leader may have other entries.
    peer.receive([message(term - 1)]);
    assertEquals(forks, []);
    peer.receive([message(term + 5)]);
    peer.receive([draft("MsgHeartbeat", other, nodeId, term + 5)]);
    assertEquals(forks, [other]);
    await metadata.read();
    assertEquals(metadata.term, term);
  });
}

Deno.test("RaftPeer.receive() ignores a commit index that an older disk does not reach", async () => {
  await using cluster = await startCluster();
  const { leader, hello: { nodeId, term, lastIndex } } = await acknowledged(
    cluster,
  );
  await cluster.crash(nodeId);
  await cluster.boot(nodeId);
  const { peer, metadata } = cluster.node(nodeId);
  peer.receive([{
    ...draft("MsgHeartbeat", leader, nodeId, term),
    commit: lastIndex + 9,
  }]);
  assertEquals(await metadata.read(), lastIndex);
});
