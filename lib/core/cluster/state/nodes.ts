/**
 * The live nodes of the router, and the partitions of sources that each of them pulls. Rendezvous
 * hashing gives each partition to one node, and moves few partitions if a node joins or leaves. A
 * cluster that deals evenly moves more of them, but leaves no node with twice the work of another. The
 * generation is the number of the command that last changed which nodes live. A node commits the
 * offsets that it pulled under its generation, and commits under an older generation are refused.
 */
import { Code } from "../../../base/errors.ts";
import type { HeldLease } from "../registry/lease.ts";
import {
  chooseByRendezvous,
  dealByRendezvous,
  hashPair,
  hashText,
} from "../registry/rendezvous.ts";
import {
  type DeregisterNode,
  LeaseKind,
  type LeaseRef,
  type RegisterNode,
  type ReportExclusions,
  type RouterNode,
  type SnapshotEntry,
} from "../../../../proto/messages/state.ts";
import { fittest, withExclusions } from "./exclusions.ts";
import { badId, done, noRoomFor, notFound, refuse } from "./rules.ts";
import { badLease } from "./service_rules.ts";
import type {
  Aggregate,
  AppliedAt,
  Outcome,
  Refused,
  SnapshotEntries,
  StateEvent,
} from "./types.ts";

/** Registered routers. One more is ResourceExhausted. */
export const routerNodesMax = 1_000;

/** The node that pulls a partition, and the generation in which it does. */
export interface PullOwner {
  readonly nodeId: number;
  readonly generation: number;
}

/** Read access to the nodes. */
export interface NodesView {
  /** All nodes, in order of their number. */
  list(): readonly Readonly<RouterNode>[];
  /** The node that pulls a partition of a source. Undefined if no node lives. */
  pullOwner(sourceId: string, partition: number): PullOwner | undefined;
  /** Number of the command that last changed which nodes live. */
  readonly generation: number;
}

/** The nodes of the router. */
export class Nodes implements Aggregate, NodesView {
  /**
   * In order of their number. The list is replaced as a whole, so that a snapshot can keep the old
   * one.
   */
  #nodes: readonly Readonly<RouterNode>[] = [];
  #live: readonly Readonly<RouterNode & { hash: number }>[] = [];
  #generation = 0;
  /** A registration sets it for good. A restore keeps it, because the members must support it. */
  dealsEvenly = false;

  get generation(): number {
    return this.#generation;
  }

  list(): readonly Readonly<RouterNode>[] {
    return this.#nodes;
  }

  pullOwner(sourceId: string, partition: number): PullOwner | undefined {
    const source = hashText(sourceId), nodes = fittest(this.#live, sourceId);
    const owner = this.dealsEvenly
      ? dealByRendezvous(source, partition, nodes)
      : chooseByRendezvous(hashPair(source, partition), nodes);
    return owner && { nodeId: owner.nodeId, generation: this.#generation };
  }

  /** True if a node owns a partition in a generation. */
  owns(
    nodeId: number,
    generation: number,
    sourceId: string,
    partition: number,
  ): boolean {
    return generation === this.#generation &&
      this.pullOwner(sourceId, partition)?.nodeId === nodeId;
  }

  /** All leases, in order of the nodes' numbers. */
  leases(): HeldLease[] {
    return this.#nodes.map((node) => ({
      lease: leaseOf(node),
      ttlMs: node.leaseTtlMs,
      expired: node.expired,
    }));
  }

  register({ node, dealsEvenly }: RegisterNode, { index }: AppliedAt): Outcome {
    const bad = badNode(node);
    if (bad) return bad;
    const { nodeId, leaseTtlMs: ttlMs } = node!;
    const known = this.#get(nodeId);
    if (!known && this.#nodes.length >= routerNodesMax) {
      return noRoomFor("node_id", "nodes", routerNodesMax);
    }
    if (dealsEvenly) this.dealsEvenly = true;
    const { exclusions } = known ?? {};
    const entered = {
      ...node!,
      expired: false,
      ...exclusions && { exclusions },
    };
    return done([
      this.#set([...this.#without(nodeId), entered], index),
      { kind: "leaseStarted", lease: leaseOf(entered), ttlMs },
    ]);
  }

  deregister(
    { nodeId, registrationId }: DeregisterNode,
    at: AppliedAt,
  ): Outcome {
    const node = this.#get(nodeId);
    if (!node) return notFound("node_id", "registered node", `${nodeId}`);
    if (node.registrationId !== registrationId) {
      return refuse(
        Code.FailedPrecondition,
        "registration_id",
        `must be that of the present registration of node ${nodeId}`,
        registrationId,
      );
    }
    return done(this.#remove(node, at));
  }

  /** Stores the stages that a node does not run. */
  exclude({ nodeId, pipelines }: ReportExclusions, at: AppliedAt): Outcome {
    const node = this.#get(nodeId);
    if (!node) return notFound("node_id", "registered node", `${nodeId}`);
    const nodes = [...this.#without(nodeId), withExclusions(node, pipelines)];
    return done([this.#set(nodes, at.index)]);
  }

  /** Marks a node as expired when its lease runs out. It no longer pulls. */
  expire(lease: LeaseRef, at: AppliedAt): readonly StateEvent[] {
    return this.#setExpired(lease, true, at);
  }

  /** Makes an expired node live again after a heartbeat. */
  revive(lease: LeaseRef, at: AppliedAt): readonly StateEvent[] {
    return this.#setExpired(lease, false, at);
  }

  /** Removes a node that sent no heartbeat after its lease expired. */
  removeExpired(
    { id, registrationId }: LeaseRef,
    at: AppliedAt,
  ): readonly StateEvent[] {
    const node = this.#get(Number(id));
    return node?.expired && node.registrationId === registrationId
      ? this.#remove(node, at)
      : [];
  }

  freeze(): SnapshotEntries {
    if (this.#generation === 0) return [];
    const nodes = { nodes: this.#nodes, generation: this.#generation };
    return [{
      nodes: this.dealsEvenly ? { ...nodes, dealsEvenly: true } : nodes,
    }];
  }

  load({ nodes }: SnapshotEntry): boolean {
    if (!nodes) return false;
    this.dealsEvenly = nodes.dealsEvenly === true;
    this.#set(nodes.nodes, nodes.generation);
    return true;
  }

  #setExpired(
    lease: LeaseRef,
    expired: boolean,
    { index }: AppliedAt,
  ): readonly StateEvent[] {
    const node = this.#get(Number(lease.id));
    if (node?.registrationId !== lease.registrationId) return [];
    if (node.expired === expired) return [];
    return [
      { kind: expired ? "leaseExpired" : "leaseRevived", lease },
      this.#set([...this.#without(node.nodeId), { ...node, expired }], index),
    ];
  }

  #remove(node: Readonly<RouterNode>, { index }: AppliedAt): StateEvent[] {
    return [
      this.#set(this.#without(node.nodeId), index),
      { kind: "leaseEnded", lease: leaseOf(node) },
    ];
  }

  #get(nodeId: number): Readonly<RouterNode> | undefined {
    return this.#nodes.find((each) => each.nodeId === nodeId);
  }

  #without(nodeId: number): Readonly<RouterNode>[] {
    return this.#nodes.filter((each) => each.nodeId !== nodeId);
  }

  #set(nodes: readonly Readonly<RouterNode>[], generation: number): StateEvent {
    this.#nodes = nodes.toSorted((a, b) => a.nodeId - b.nodeId);
    this.#live = this.#nodes.filter(({ expired }) => !expired)
      .map((node) => ({ ...node, hash: hashText(`${node.nodeId}`) }));
    this.#generation = generation;
    return { kind: "pullOwnersChanged", generation };
  }
}

function leaseOf({ nodeId, registrationId }: Readonly<RouterNode>): LeaseRef {
  return { kind: LeaseKind.Node, id: `${nodeId}`, registrationId };
}

function badNode(node: RouterNode | undefined): Refused | undefined {
  const nodeId = node?.nodeId ?? 0;
  if (!node || !Number.isSafeInteger(nodeId) || nodeId < 1) {
    return refuse(
      Code.InvalidArgument,
      "node_id",
      "must be a whole number from 1",
      nodeId,
    );
  }
  return badId("registration_id", node.registrationId) ??
    badId("address", node.address) ?? badLease(node.leaseTtlMs);
}
