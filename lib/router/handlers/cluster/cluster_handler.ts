/**
 * ClusterService: proposals and reads of the replicated state for other nodes and programs, and
 * changes of the members for operators. Other nodes refuse what only the leader can do, and name
 * the leader in the trailing metadata. Requests may be repeated.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import {
  type ClusterNode,
  type ClusterServiceMethods,
  type LeaderHint,
  LeaseOutcome,
  NodeRole,
  type StatusResponse,
} from "../../../../proto/messages/cluster.ts";
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import type { LeaseKeeper } from "../../../core/cluster/consensus/lease_keeper.ts";
import type { Metadata } from "../../../core/cluster/consensus/metadata.ts";
import { notLeader } from "../../../core/cluster/consensus/not_leader.ts";
import type { PeerGate } from "../../../core/cluster/consensus/peer_gate.ts";
import { leaseRenewalsMax } from "../../../core/cluster/limits.ts";
import type {
  ConfChangeSingle,
  Role,
} from "../../../core/cluster/raft/types.ts";
import type { RaftStore } from "../../../core/cluster/store/store.ts";
import type { CallContext, Handlers } from "../../../core/net/rpc/handler.ts";
import type { LetterMover } from "../../dead_letters/letter_mover.ts";
import { promoteLagEntries, transferTimeoutMs } from "../../limits.ts";
import type { Steward } from "../../members/steward.ts";
import { audit } from "../audit.ts";
import { checkedProposal } from "./checked_proposal.ts";
import { nodesOf } from "./cluster_nodes.ts";
import { quorumRefusal } from "./quorum_refusal.ts";

/** Leases of the state. */
export type LeasesPort = Pick<LeaseKeeper, "renewAll">;

/** Makes a router that was started alone reachable for others. */
export interface ReachablePort {
  /**
   * Called before a node at `newcomer` is added, by a request that was sent to `calledAt`.
   * FailedPrecondition says why others cannot reach this router.
   */
  openFor(
    newcomer: string,
    calledAt: string,
    signal: AbortSignal,
  ): Promise<void>;
}

/** Saves the dead letters of a router that is removed. */
export type LeavingPort = Pick<LetterMover, "vacate" | "removed">;

/** The replicated state and its members. */
export type ClusterMetadata = Pick<
  Metadata<unknown>,
  | "role"
  | "term"
  | "leader"
  | "members"
  | "status"
  | "propose"
  | "read"
  | "changeMembership"
  | "transferLeader"
  | "successor"
  | "waitForMembers"
>;

type ClusterHandlers = Required<Handlers<ClusterServiceMethods>>;

export class ClusterHandler implements ClusterHandlers {
  readonly #metadata: ClusterMetadata;
  readonly #store: RaftStore;
  readonly #gate: Pick<PeerGate, "storeOf">;
  readonly #leases: LeasesPort | undefined;
  readonly #reachable: ReachablePort | undefined;
  readonly #letters: LeavingPort | undefined;
  readonly #steward: Pick<Steward, "notes"> | undefined;

  /**
   * Without `leases`, RenewLeases answers Unimplemented. Without `reachable`, the other nodes
   * already know the address of this one. With `steward`, the cluster has founders.
   */
  constructor(
    metadata: ClusterMetadata,
    store: RaftStore,
    gate: Pick<PeerGate, "storeOf">,
    leases?: LeasesPort,
    reachable?: ReachablePort,
    letters?: LeavingPort,
    steward?: Pick<Steward, "notes">,
  ) {
    this.#metadata = metadata;
    this.#store = store;
    this.#gate = gate;
    this.#leases = leases;
    this.#reachable = reachable;
    this.#letters = letters;
    this.#steward = steward;
  }

  propose: ClusterHandlers["propose"] = async (
    request,
    { signal },
  ) => {
    const { requestId, command, levels } = checkedProposal(request);
    this.#requireLead();
    const { index, answer } = await this.#metadata.propose(
      command,
      { requestId, signal, levels },
    );
    return { index: BigInt(index), answer, term: this.#term() };
  };

  readIndex: ClusterHandlers["readIndex"] = async (
    _request,
    { signal },
  ) => {
    this.#requireLead();
    return { index: BigInt(await this.#metadata.read({ signal })) };
  };

  renewLeases: ClusterHandlers["renewLeases"] = ({ leases }) => {
    if (this.#leases === undefined) {
      throw new ConveyorError(
        Code.Unimplemented,
        "Cannot renew leases: the replicated state has none",
      );
    }
    if (leases.length > leaseRenewalsMax) {
      throw invalidArgument(
        "leases",
        `must be at most ${leaseRenewalsMax}`,
        leases.length,
      );
    }
    const renewals = this.#leases.renewAll(leases);
    return {
      outcomes: renewals.map(({ kind }) => leaseOutcomes[kind]),
      lastsMs: renewals.map((renewal) =>
        renewal.kind === "renewed" ? Math.ceil(renewal.lastsMs) : 0
      ),
    };
  };

  addNode: ClusterHandlers["addNode"] = async (
    { nodeId, address, learner },
    context,
  ) => {
    const { signal, host = "" } = context;
    const id = idOf(nodeId);
    if (!/^https?:\/\/.+:\d+$/.test(address)) {
      throw invalidArgument(
        "address",
        'must be "http://host:port" or "https://host:port"',
        address,
      );
    }
    await this.#lead(signal);
    const known = this.#metadata.members.find((member) => member.id === id);
    if (known === undefined && !learner) {
      // Its vote would count at once, even if the node does not run.
      throw noVote(id, "it is not a member yet; add it as a learner first");
    }
    if (known === undefined || known.removed || known.address !== address) {
      await this.#reachable?.openFor(address, host, signal);
      const { voters } = this.#metadata.status();
      // A voter whose address has changed keeps its vote.
      const type = voters.includes(id) ? "addNode" : "addLearner";
      await this.#change({ type, nodeId: id }, signal, address);
      audit(context, "nodes add", { node: id, address });
    }
    if (!learner) await this.#promote(id, context);
    return { nodes: this.#nodes() };
  };

  removeNode: ClusterHandlers["removeNode"] = async (
    { nodeId, loseDeadLetters = false },
    context,
  ) => {
    const { signal } = context;
    const id = idOf(nodeId);
    await this.#lead(signal);
    const { removed } = this.#member(id);
    if (!removed) {
      await this.#letters?.vacate(id, loseDeadLetters, signal);
      await this.#change({ type: "removeNode", nodeId: id }, signal);
      audit(context, "nodes remove", { node: id });
      await this.#letters?.removed();
    }
    return { nodes: this.#nodes() };
  };

  promoteLearner: ClusterHandlers["promoteLearner"] = async (
    { nodeId },
    context,
  ) => {
    const id = idOf(nodeId);
    await this.#lead(context.signal);
    await this.#promote(id, context);
    return { nodes: this.#nodes() };
  };

  transferLeadership: ClusterHandlers["transferLeadership"] = async (
    { nodeId },
    context,
  ) => {
    const { signal } = context;
    await this.#lead(signal);
    const successor = nodeId === 0n
      ? await this.#successor(signal)
      : idOf(nodeId);
    this.#present(successor);
    const { id, voters } = this.#metadata.status();
    if (!voters.includes(successor)) {
      throw invalidArgument("node_id", "must be a voter", successor);
    }
    if (successor !== id) await this.#handOver(successor);
    audit(context, "nodes transfer", { node: successor });
    return { leader: this.#leader() };
  };

  listNodes: ClusterHandlers["listNodes"] = () => ({
    nodes: this.#nodes(),
    leader: this.#leader(),
  });

  status: ClusterHandlers["status"] = () => {
    const status = this.#metadata.status();
    const { view, identity, incarnation } = this.#store;
    return {
      clusterId: identity.clusterId,
      nodeId: BigInt(identity.nodeId),
      incarnation: BigInt(incarnation),
      role: roles[status.role],
      term: BigInt(status.term),
      leader: this.#leader(),
      commitIndex: BigInt(status.commit),
      appliedIndex: BigInt(status.applied),
      firstIndex: BigInt(view.firstIndex()),
      lastIndex: BigInt(view.lastIndex()),
      snapshotIndex: BigInt(view.snapshot()?.index ?? 0),
      nodes: this.#nodes(),
    } satisfies MessageInit<StatusResponse>;
  };

  /** Gives a learner its vote, if it answers and has almost the whole log. */
  async #promote(id: number, context: CallContext): Promise<void> {
    this.#requireLead();
    this.#present(id);
    const { commit, peers, voters } = this.#metadata.status();
    if (voters.includes(id)) return;
    if (this.#steward) {
      const rule =
        'must be among "--founders", and then it gets a vote by itself';
      throw invalidArgument("node_id", rule, id);
    }
    const peer = peers.find((peer) => peer.id === id);
    // Without an answer from the new voter, the cluster could lose its majority.
    if (peer === undefined || peer.match === 0) {
      throw noVote(id, "it has not answered yet");
    }
    if (!peer.recentActive) throw noVote(id, "it does not answer now");
    const behind = commit - peer.match;
    if (behind > promoteLagEntries) {
      throw noVote(
        id,
        `it is ${behind} entries behind, and must be within ${promoteLagEntries}`,
      );
    }
    await this.#change({ type: "addNode", nodeId: id }, context.signal);
    audit(context, "nodes promote", { node: id });
  }

  /** Changes one member, unless that would cost the cluster its majority. */
  async #change(
    change: ConfChangeSingle,
    signal: AbortSignal,
    address = "",
  ): Promise<void> {
    const { nodeId } = change;
    const refusal = () => quorumRefusal(this.#metadata.status(), change);
    await this.#metadata.waitForMembers(() => refusal() === undefined, signal);
    this.#requireLead();
    // No await from here to the proposal, so that no other change comes in between.
    const refused = refusal();
    if (refused !== undefined) throw refused;
    if (change.type === "removeNode" && nodeId === this.#metadata.status().id) {
      // The next leader removes this node. So nobody has to notice that the leader is gone, and its
      // vote is not needed.
      await this.#handOver(await this.#successor(signal));
      throw notLeader(this.#metadata.leader);
    }
    await this.#metadata.changeMembership([change], address, signal);
  }

  /** The voter with the most complete log. */
  async #successor(signal: AbortSignal): Promise<number> {
    const known = () => this.#metadata.successor() !== undefined;
    await this.#metadata.waitForMembers(known, signal);
    const successor = this.#metadata.successor();
    if (successor !== undefined) return successor;
    throw new ConveyorError(
      Code.FailedPrecondition,
      "Cannot transfer the leadership: no other voter answers",
    );
  }

  async #handOver(successor: number): Promise<void> {
    if (await this.#metadata.transferLeader(successor, transferTimeoutMs)) {
      return;
    }
    throw new ConveyorError(
      Code.Aborted,
      `Cannot transfer the leadership to node ${successor}: it did not take over in time`,
    );
  }

  /** Resolves if this node leads and knows every earlier change of the members. */
  async #lead(signal: AbortSignal): Promise<void> {
    this.#requireLead();
    await this.#metadata.read({ signal });
    this.#requireLead();
  }

  #requireLead(): void {
    if (this.#metadata.role.role !== "leader") {
      throw notLeader(this.#metadata.leader);
    }
  }

  #member(id: number): { readonly removed: boolean } {
    const known = this.#metadata.members.find((member) => member.id === id);
    if (known !== undefined) return known;
    throw noMember(id, "it was never a member");
  }

  #present(id: number): void {
    if (this.#member(id).removed) throw noMember(id, "it was removed");
  }

  #term(): bigint {
    return BigInt(this.#metadata.term);
  }

  #leader(): MessageInit<LeaderHint> | undefined {
    const { leader } = this.#metadata;
    return leader && {
      nodeId: BigInt(leader.id),
      address: leader.address,
      term: this.#term(),
    };
  }

  #nodes(): MessageInit<ClusterNode>[] {
    return nodesOf(this.#metadata, this.#gate, this.#steward?.notes());
  }
}

const roles: { readonly [role in Role]: NodeRole } = {
  follower: NodeRole.Follower,
  preCandidate: NodeRole.PreCandidate,
  candidate: NodeRole.Candidate,
  leader: NodeRole.Leader,
};

const leaseOutcomes = {
  renewed: LeaseOutcome.Renewed,
  replaced: LeaseOutcome.Replaced,
  unknown: LeaseOutcome.Unknown,
} as const;

function noVote(id: number, reason: string): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot give node ${id} a vote: ${reason}`,
  );
}

function noMember(id: number, reason: string): ConveyorError {
  return new ConveyorError(
    Code.NotFound,
    `Cannot find node ${id}: ${reason}`,
  );
}

function idOf(nodeId: bigint): number {
  const id = Number(nodeId);
  if (Number.isSafeInteger(id) && id > 0) return id;
  throw invalidArgument("node_id", "must be from 1 to 2^53-1", nodeId);
}
