/** Manages the members of a cluster of routers. */
import {
  callNames,
  type ConnectOptions,
} from "../lib/core/net/channel_options.ts";
import type { CallOptions } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type {
  AddNodeRequest,
  ClusterNode,
  ListNodesResponse,
  StatusResponse,
} from "../proto/messages/cluster.ts";
import { clusterService } from "../proto/services.ts";
import { Client } from "./client.ts";

const { methods } = clusterService;

/** Options of `ClusterClient.removeNode`. */
export interface RemoveNodeOptions extends CallOptions {
  /** Removes the node even if its dead letters cannot move. Their loss is a gap. @default false */
  readonly loseDeadLetters?: boolean;
}

/**
 * Manages the members of a cluster, through one or several of its routers. Calls that need the
 * leader are forwarded to it. Every call may be repeated.
 *
 * Every method rejects with a `ConveyorError`. `InvalidArgument` names the field. `AlreadyExists`
 * means that the id belongs to a removed member. `NotFound` means that the node is no member.
 * `FailedPrecondition` means that the node cannot have a vote yet, or that the removal would cost
 * the cluster its majority. `Unavailable` means that no router or no majority of them can be
 * reached.
 *
 * @example Add a node, and give it a vote
 * ```ts
 * import { ClusterClient } from "@conveyor/grpc";
 *
 * async function grow(routers: readonly string[], address: string): Promise<number> {
 *   await using cluster = await ClusterClient.connect(routers);
 *   await cluster.addNode({ nodeId: 4n, address, learner: true });
 *   const nodes = await cluster.promoteLearner(4n);
 *   return nodes.length;
 * }
 * ```
 */
export class ClusterClient extends Client {
  /** The options that the calls of this client take. */
  protected override readonly callNames: readonly string[] = [
    ...callNames,
    "loseDeadLetters",
  ];

  /** Connects to a router, or to the first of several that answers. */
  static async connect(
    routers: string | readonly string[],
    options?: ConnectOptions,
  ): Promise<ClusterClient> {
    const { RouterChannel } = await import("./router_channel.ts");
    return new ClusterClient(await RouterChannel.connect(routers, options));
  }

  /**
   * Adds a node as a learner: it gets the log and has no vote. `learner` must be true for a new
   * node, which cannot vote yet. For a member, the call changes its address and keeps its vote.
   * Resolves with the members.
   */
  async addNode(
    request: MessageInit<AddNodeRequest>,
    options?: CallOptions,
  ): Promise<readonly ClusterNode[]> {
    const { nodes } = await this.call(methods.addNode, request, options);
    return nodes;
  }

  /**
   * Removes a node for good: its id is never used again. If the node leads, another one becomes the
   * leader first. Rejects with `FailedPrecondition` if too few of the remaining voters answer. The
   * error names the silent ones: restart one of them, or remove it first. The dead letters of
   * the node move to other nodes. If that fails, `FailedPrecondition` names their number. Resolves
   * with the members.
   */
  async removeNode(
    nodeId: bigint,
    { loseDeadLetters, ...options }: RemoveNodeOptions = {},
  ): Promise<readonly ClusterNode[]> {
    const request = { nodeId, loseDeadLetters };
    const { nodes } = await this.call(methods.removeNode, request, options);
    return nodes;
  }

  /** Gives a learner its vote, once it answers and has caught up. Resolves with the members. */
  async promoteLearner(
    nodeId: bigint,
    options?: CallOptions,
  ): Promise<readonly ClusterNode[]> {
    const { nodes } = await this.call(
      methods.promoteLearner,
      { nodeId },
      options,
    );
    return nodes;
  }

  /** Makes another voter the leader: the named one, or the one whose log is the most complete. */
  async transferLeadership(
    nodeId = 0n,
    options?: CallOptions,
  ): Promise<void> {
    await this.call(methods.transferLeadership, { nodeId }, options);
  }

  /** The members and the leader, as the answering router knows them. */
  async listNodes(options?: CallOptions): Promise<ListNodesResponse> {
    return await this.call(methods.listNodes, {}, options);
  }

  /** The status of the answering router: its role, term and log. */
  async status(options?: CallOptions): Promise<StatusResponse> {
    return await this.call(methods.status, {}, options);
  }
}
