/** Converts the members of a cluster to messages. */
import type { MessageInit } from "../../../../proto/codec.ts";
import {
  type ClusterNode,
  NodeSuffrage,
  ReplicationState,
} from "../../../../proto/messages/cluster.ts";
import type { Metadata } from "../../../core/cluster/consensus/metadata.ts";
import type { PeerGate } from "../../../core/cluster/consensus/peer_gate.ts";
import type { PeerStatus, Status } from "../../../core/cluster/raft/types.ts";

/** All present members, as the node of `metadata` sees them. */
export function nodesOf(
  metadata: Pick<Metadata<unknown>, "members" | "status">,
  gate: Pick<PeerGate, "storeOf">,
  notes: ReadonlyMap<number, string> = new Map(),
): MessageInit<ClusterNode>[] {
  const status = metadata.status();
  return metadata.members.filter(({ removed }) => !removed).map(
    ({ id, address }) => ({
      nodeId: BigInt(id),
      address,
      suffrage: suffrageOf(id, status),
      progress: progressOf(status.peers.find((peer) => peer.id === id)),
      storeId: gate.storeOf(id),
      note: notes.get(id),
    }),
  );
}

const replication = {
  probe: ReplicationState.Probe,
  replicate: ReplicationState.Replicate,
  snapshot: ReplicationState.Snapshot,
} as const;

function suffrageOf(
  id: number,
  { voters, votersOutgoing, learners }: Status,
): NodeSuffrage {
  if (voters.includes(id)) return NodeSuffrage.Voter;
  if (votersOutgoing.includes(id)) return NodeSuffrage.Leaving;
  if (learners.includes(id)) return NodeSuffrage.Learner;
  return NodeSuffrage.Unspecified;
}

function progressOf(
  peer: PeerStatus | undefined,
): MessageInit<ClusterNode>["progress"] {
  return peer && {
    match: BigInt(peer.match),
    state: replication[peer.state],
    recentlyActive: peer.recentActive,
    appendsInFlight: peer.inflight,
  };
}
