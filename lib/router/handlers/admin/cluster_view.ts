/**
 * The status of the cluster as one node sees it. Only the leader hears from all others, so other
 * nodes ask it. If it does not answer, nodes of unknown health count as unhealthy.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { StatusResponse } from "../../../../proto/messages/cluster.ts";
import {
  ClusterHealth,
  type GetClusterStatusResponse,
  NodeRole,
  type NodeStatus,
} from "../../../../proto/messages/router.ts";
import type { Member } from "../../../core/cluster/consensus/members.ts";
import type { Metadata } from "../../../core/cluster/consensus/metadata.ts";
import { ConveyorError } from "../../../base/errors.ts";
import type { ClusterProblems } from "../../problems/cluster_problems.ts";
import type { Status } from "../../../core/cluster/raft/types.ts";

/** Time to wait for the leader's view of the cluster. Then a node reports its own. */
const clusterStatusTimeoutMs = 2_000;

/** Asks the leader for its view. */
export interface LeaderStatusPort {
  status(leader: Member, signal: AbortSignal): Promise<StatusResponse>;
  /** Set while this router meets one with another history. */
  alert?(): string | undefined;
  readonly problems?: ClusterProblems["report"];
  /** What this node says about the members that are away, if it leads. */
  notes?(): ReadonlyMap<number, string> | undefined;
}

/** The data of a view. */
export type ClusterViewMetadata = Pick<
  Metadata<unknown>,
  "status" | "leader" | "members"
>;

interface Seen {
  readonly match: number;
  readonly active: boolean;
  readonly note?: string | undefined;
}

/** The cluster as the node of `metadata` sees it. With a `port`, it asks the leader. */
export async function clusterView(
  metadata: ClusterViewMetadata,
  port: LeaderStatusPort | undefined,
  signal: AbortSignal,
): Promise<MessageInit<GetClusterStatusResponse>> {
  const { leader } = metadata;
  const own = metadata.status();
  const seen = own.role === "leader"
    ? seenBy(own, port?.notes?.())
    : await askLeader(leader, port, signal);
  // The leader may have changed during the wait.
  const status = metadata.status();
  seen.set(status.id, { match: status.commit, active: true });
  const nodes = metadata.members.filter(({ removed }) => !removed).map(
    ({ id, address }): MessageInit<NodeStatus> => ({
      nodeId: BigInt(id),
      address,
      role: roleOf(id, status),
      healthy: seen.get(id)?.active ?? false,
      matchIndex: BigInt(seen.get(id)?.match ?? 0),
      note: seen.get(id)?.note,
    }),
  );
  return {
    nodeId: BigInt(status.id),
    leaderId: BigInt(status.lead),
    term: BigInt(status.term),
    commitIndex: BigInt(status.commit),
    appliedIndex: BigInt(status.applied),
    nodes,
    health: healthOf(status.lead, nodes),
    alert: port?.alert?.(),
  };
}

function seenBy(
  { peers }: Status,
  notes: ReadonlyMap<number, string> | undefined,
): Map<number, Seen> {
  return new Map(
    peers.map(({ id, match, recentActive }) => [
      id,
      { match, active: recentActive, note: notes?.get(id) },
    ]),
  );
}

async function askLeader(
  leader: Member | undefined,
  port: LeaderStatusPort | undefined,
  signal: AbortSignal,
): Promise<Map<number, Seen>> {
  const seen = new Map<number, Seen>();
  if (leader === undefined || port === undefined) return seen;
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), clusterStatusTimeoutMs);
  try {
    const { nodes, commitIndex } = await port.status(
      leader,
      AbortSignal.any([signal, late.signal]),
    );
    for (const { nodeId, progress, note } of nodes) {
      seen.set(Number(nodeId), {
        match: Number(progress?.match ?? 0n),
        active: progress?.recentlyActive ?? false,
        note,
      });
    }
    seen.set(leader.id, { match: Number(commitIndex), active: true });
  } catch (error) {
    // The leader does not answer, so the health of the others is unknown.
    if (!(error instanceof ConveyorError)) throw error;
  } finally {
    clearTimeout(timer);
  }
  return seen;
}

function roleOf(id: number, status: Status): NodeRole {
  if (id === status.lead) return NodeRole.Leader;
  if (status.learners.includes(id)) return NodeRole.Learner;
  const runs = id === status.id &&
    (status.role === "candidate" || status.role === "preCandidate");
  return runs ? NodeRole.Candidate : NodeRole.Follower;
}

function healthOf(
  lead: number,
  nodes: readonly MessageInit<NodeStatus>[],
): ClusterHealth {
  if (lead === 0) return ClusterHealth.Unhealthy;
  return nodes.every(({ healthy }) => healthy)
    ? ClusterHealth.Healthy
    : ClusterHealth.Degraded;
}
