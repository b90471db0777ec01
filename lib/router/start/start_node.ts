/** Starts a node's part in the replicated state, and its connections to the other nodes. */
import { systemClock } from "../../base/clock.ts";
import { systemScheduler } from "../../base/scheduler.ts";
import { GrpcTransport } from "../../core/cluster/consensus/grpc_transport.ts";
import { LeaderClient } from "../../core/cluster/consensus/leader_client.ts";
import { LeaseKeeper } from "../../core/cluster/consensus/lease_keeper.ts";
import { MetadataNode } from "../../core/cluster/consensus/metadata_node.ts";
import type { RouterPlace } from "../../core/cluster/consensus/other_routers.ts";
import { PeerGate } from "../../core/cluster/consensus/peer_gate.ts";
import type { RaftPeer } from "../../core/cluster/consensus/raft_peer.ts";
import { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import { State } from "../../core/cluster/state/state.ts";
import type { StateEvent } from "../../core/cluster/state/types.ts";
import { KnownPeers } from "../../core/cluster/store/known_peers.ts";
import type { RaftStore } from "../../core/cluster/store/store.ts";
import { digestOf } from "../../core/net/access/owner_file.ts";
import { newRouterSecret } from "../../core/net/access/router_secret.ts";
import type { Presence } from "../members/presence.ts";
import type { Membership } from "../members/membership.ts";
import { OtherHistories } from "../recovery/other_histories.ts";
import type { ResolvedRouterOptions } from "../router_options.ts";
import type { StartedParts } from "./started_parts.ts";

/**
 * Time for a peer of a router to answer a ping, in election timeouts. The election timeout finds a silent leader. With a shorter time, a
 * busy machine closes sound streams, and each closed stream to the leader starts an election.
 */
const peerDeadElections = 4;

export interface NodeParts {
  readonly store: RaftStore;
  readonly membership: Membership;
  /** Called when there are other nodes. */
  readonly onPeers: () => void;
  /** Called if the node must stop. */
  readonly fail: (reason: Error) => void;
}

/** A started node. */
export interface StartedNode extends RouterPlace {
  readonly replicated: ReplicatedState;
  readonly store: RaftStore;
  readonly leases: LeaseKeeper;
  readonly peer: RaftPeer<StateEvent>;
  readonly gate: PeerGate;
  readonly leader: LeaderClient;
  readonly histories: OtherHistories;
  /** Set if the router has founders. */
  readonly presence?: Presence | undefined;
}

export async function startNode(
  { nodeId, consensus, dataDir, dial, founders, grpc, access, guard }:
    ResolvedRouterOptions,
  { store, membership: { members, stores }, onPeers, fail }: NodeParts,
  started: StartedParts,
): Promise<StartedNode> {
  const met = await KnownPeers.open(dataDir, stores);
  const isNamed = guard.protection.tokens === "on" || dial.bearerToken;
  const secret = isNamed ? undefined : newRouterSecret();
  const toMembers = { ...dial, ...secret && { bearerToken: () => secret } };
  let transport: GrpcTransport | undefined;
  const leader = started.add(
    new LeaderClient(toMembers, (id) => transport?.channelTo(id)),
  );
  const state = new State();
  let gate: PeerGate | undefined;
  const node = await MetadataNode.start({
    store,
    machine: state,
    leader,
    settings: consensus,
    ...members ? { members } : {},
    connect: (events, port) => {
      gate = new PeerGate(port, met, secret && digestOf(secret));
      return transport = new GrpcTransport(gate, events, {
        ...toMembers,
        peerDeadMs: peerDeadElections * consensus.electionTicks *
          consensus.tickMs,
        onPeers,
        scheme: founders[0]?.split(":")[0] ?? (grpc.tls && "https"),
      });
    },
  });
  started.add(node).failed.then(fail);
  met.isRemoved = (id) => node.metadata.isRemoved(id);
  if (guard.asksForOwner) {
    gate!.owned = { hasLeader: () => node.metadata.leader !== undefined };
  }
  const histories = new OtherHistories(systemClock);
  gate!.onOtherHistory = (what, nodeId) => {
    if (!node.metadata.isRemoved(nodeId ?? 0)) histories.note(what);
  };
  node.peer.history.onFork = (id) => gate!.expel(id, "has another history");
  node.peer.history.onOtherHistory = (what) => histories.note(what);
  const replicated = new ReplicatedState(node.metadata, state);
  const leases = new LeaseKeeper(
    replicated,
    leader,
    systemClock,
    systemScheduler,
  );
  started.add(leases).start();
  return {
    nodeId,
    useTls: grpc.tls !== undefined,
    isTokenless: !access.hasTokens && dial.bearerToken === undefined,
    secret,
    replicated,
    leases,
    store,
    peer: node.peer,
    gate: gate!,
    histories,
    leader,
  };
}
