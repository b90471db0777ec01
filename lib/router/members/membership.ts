/**
 * Makes a node a member of its cluster. A first member knows the others from its options, and a
 * restarted node from its disk. A new node asks routers of the cluster: it joins without a vote,
 * and gets the vote when it has the log.
 */
import { pause } from "../../base/pause.ts";
import { foundingId } from "../../core/cluster/consensus/lineage.ts";
import { Replicated } from "../../core/cluster/consensus/replicated.ts";
import { State } from "../../core/cluster/state/state.ts";
import { ClusterClient } from "../../../clients/cluster_client.ts";
import { optionsFor } from "../../core/net/options_for.ts";
import { systemClock } from "../../base/clock.ts";
import type { Member } from "../../core/cluster/consensus/members.ts";
import type { StateEvent } from "../../core/cluster/state/types.ts";
import type { Metadata } from "../../core/cluster/consensus/metadata.ts";
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import { waitingWordMs } from "../limits.ts";
import { type Log, log } from "../../base/log.ts";
import {
  type ClusterNode,
  NodeSuffrage,
} from "../../../proto/messages/cluster.ts";
import { storedIdentity } from "../../core/cluster/store/stored_identity.ts";
import type {
  FirstSnapshot,
  NodeIdentity,
} from "../../core/cluster/store/store.ts";
import type { FirstMember } from "./first_members.ts";
import type { ResolvedRouterOptions } from "../router_options.ts";

/** Time between a node's requests for its vote. */
const joinRetryMs = 200;

/** The identity with which a node opens its store. */
export interface Membership {
  readonly identity: NodeIdentity;
  /** The id that the data directory had in this cluster, if it has just joined under a new one. */
  readonly formerId?: number;
  /** First state of a new node that does not join. */
  readonly first?: FirstSnapshot;
  /** For a node that joins: the members, as one of them reported. */
  readonly members?: readonly Member[];
  /**
   * For a node that joins: the store ids of the members, so that it does not accept another node
   * under one of their ids.
   */
  readonly stores?: ReadonlyMap<number, string>;
}

/** Finds the cluster of this node. A node that joins asks routers of the cluster. */
export async function membershipOf(
  { nodeId, members, join, dial, dataDir }: ResolvedRouterOptions,
  signal: AbortSignal,
): Promise<Membership> {
  const stored = await storedIdentity(dataDir);
  if (stored) {
    await warnOfOtherCluster(stored, members, dataDir);
    return { identity: { ...stored, nodeId } };
  }
  if (join.length === 0) {
    const clusterId = await newClusterId(members);
    return { identity: { clusterId, nodeId }, first: firstState(members) };
  }
  await using cluster = await clusterOf(join, dial, signal);
  const status = await cluster.status();
  checkFree(nodeId, status.nodes, members);
  const { clusterId } = status;
  // Before the node talks to others. So an id that was used before is refused with a clear error. A
  // router that was alone can be dialled only after this, too.
  const nodes = await takeIn(cluster, nodeId, members, signal);
  return joinedAs({ clusterId, nodeId }, nodes);
}

/** The membership of a node that a leader has just added to `nodes`. */
export function joinedAs(
  identity: NodeIdentity,
  nodes: readonly ClusterNode[],
): Membership {
  return {
    identity,
    members: asMembers(
      nodes.map(({ nodeId, address }) => ({ id: Number(nodeId), address })),
    ),
    stores: new Map(
      nodes.filter(({ storeId }) => storeId !== "")
        .map((node) => [Number(node.nodeId), node.storeId]),
    ),
  };
}

/**
 * The name of a new cluster. It follows from its first members, so that all of them compute the
 * same name, and no cluster mistakes the nodes of another for its own. A node that is alone draws a
 * random one.
 */
async function newClusterId(
  members: readonly FirstMember[],
): Promise<string> {
  if (members.length === 1) return crypto.randomUUID();
  const names = members.map(({ id, address }) => `${id}=${address}`).join();
  const digest = await crypto.subtle.digest(
    "SHA-256",
    new TextEncoder().encode(names),
  );
  return new Uint8Array(digest).toHex().slice(0, 16);
}

/** The first members, in the form of the state. */
function asMembers(members: readonly FirstMember[]): Member[] {
  return members.map((member) => ({ ...member, removed: false }));
}

/** The snapshot with which every first member starts. */
export function firstState(members: readonly FirstMember[]): FirstSnapshot {
  return {
    confState: {
      voters: members.map(({ id }) => id),
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      autoLeave: false,
    },
    chunks: new Replicated(new State(), asMembers(members)).snapshot(),
  };
}

/** Joins without a vote. Resolves with the members. */
function takeIn(
  cluster: ClusterClient,
  nodeId: number,
  members: readonly FirstMember[],
  signal: AbortSignal,
): Promise<readonly ClusterNode[]> {
  const { address } = members.find(({ id }) => id === nodeId)!;
  const request = { nodeId: BigInt(nodeId), address, learner: true };
  return cluster.addNode(request, { signal });
}

/**
 * Refuses to join with an empty disk under the id of another node, or under an id that had a vote.
 * The cluster would send this node the messages of the other, and rely on data that the other has
 * stored.
 */
function checkFree(
  nodeId: number,
  nodes: readonly ClusterNode[],
  own: readonly FirstMember[],
): void {
  const known = nodes.find((node) => node.nodeId === BigInt(nodeId));
  const announced = known?.suffrage === NodeSuffrage.Learner &&
    own.some(({ address }) => address === known.address);
  if (known === undefined || announced) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot join as node ${nodeId}: the cluster already has this node at ` +
      `${known.address}, and this data directory is not its own. Join with a new ` +
      "--node-id, or start with the original data directory",
  );
}

/**
 * The data directory decides, as members change. But it may be the wrong directory, hence the
 * warning.
 */
async function warnOfOtherCluster(
  { clusterId }: NodeIdentity,
  members: readonly FirstMember[],
  dataDir: string,
): Promise<void> {
  if (members.length === 1) return;
  const named = await newClusterId(members);
  const beforeTls = await newClusterId(members.map(({ id, address }) => ({
    id,
    address: address.replace(/^https:/, "http:"),
  })));
  if ([named, beforeTls].includes(foundingId(clusterId))) return;
  log.warn(
    "Ignoring peers: the data directory belongs to a cluster that started with other ones",
    {
      dataDir,
      clusterId,
      named,
    },
  );
}

/** Asks routers of the cluster to add the node without a vote. May be repeated. */
export async function enter(
  { nodeId, members, join, dial }: ResolvedRouterOptions,
  signal: AbortSignal,
): Promise<void> {
  await using cluster = await clusterOf(join, dial, signal);
  const own = members.find(({ id }) => id === nodeId)!;
  const { nodes } = await cluster.listNodes();
  const known = nodes.find((node) => node.nodeId === BigInt(nodeId));
  if (known?.address === own.address) return;
  await cluster.addNode({
    nodeId: BigInt(nodeId),
    address: own.address,
    // A voter whose address has changed keeps its vote.
    learner: known?.suffrage !== NodeSuffrage.Voter,
  });
}

/** Resolves when a majority has answered the node. Before that, its state may be outdated. */
export async function untilHeard(
  metadata: Pick<Metadata<unknown>, "read">,
  signal: AbortSignal,
  warn: Log["warn"] = log.warn,
): Promise<void> {
  let nextWordMs = -Infinity;
  for (;;) {
    try {
      await metadata.read({ signal });
      return;
    } catch (error) {
      const { code, message } = asConveyorError(error);
      const waits = code === Code.Unavailable || code === Code.DeadlineExceeded;
      if (signal.aborted || !waits) throw error;
      const nowMs = systemClock.monotonicMs();
      if (nowMs >= nextWordMs) {
        nextWordMs = nowMs + waitingWordMs;
        warn("Waiting for a majority of the cluster", {
          reason: message,
        });
      }
      await pause(joinRetryMs, signal);
    }
  }
}

/** Requests the vote until the node has it, as soon as it has the log. */
export async function getVote(
  { nodeId, join, dial }: ResolvedRouterOptions,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      await using cluster = await clusterOf(join, dial, signal);
      await cluster.promoteLearner(BigInt(nodeId), { signal });
      log.info("Node has its vote", { nodeId });
      return;
    } catch (error) {
      if (signal.aborted) return;
      if (isFinal(error)) {
        log.error("The cluster refuses a vote to this node", { nodeId, error });
        return;
      }
    }
    await pause(joinRetryMs, signal);
  }
}

/** Whether another request would fail in the same way. */
function isFinal(error: unknown): boolean {
  return error instanceof ConveyorError && [
    Code.InvalidArgument,
    Code.NotFound,
    Code.AlreadyExists,
    Code.Unimplemented,
  ].includes(error.code);
}

function clusterOf(
  routers: readonly string[],
  dial: ResolvedRouterOptions["dial"],
  signal: AbortSignal,
): Promise<ClusterClient> {
  const options = optionsFor(routers[0]!, dial);
  return ClusterClient.connect(routers, { ...options, signal });
}

/**
 * Resolves when the state of the node is current, because what is on its disk may be outdated. A
 * node that joins then asks for its vote until the result is closed.
 */
export async function becomeMember(
  options: ResolvedRouterOptions,
  metadata: Metadata<StateEvent>,
  signal: AbortSignal,
): Promise<{ close(): Promise<void> }> {
  const joins = options.join.length > 0 &&
    !metadata.status().voters.includes(options.nodeId);
  if (joins) await enter(options, signal);
  await untilHeard(metadata, signal);
  const closing = new AbortController();
  const voting = joins && getVote(options, closing.signal);
  return {
    close: async () => {
      closing.abort();
      await voting;
    },
  };
}
