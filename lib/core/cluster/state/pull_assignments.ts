/**
 * Divides the pulling of sources between the nodes of the router. If a source has the label
 * `conveyor/partitions`, the owner of each partition pulls it. Otherwise the owner of partition 0
 * pulls the whole source. All nodes decide this from the same replicated state, so only one node
 * pulls each partition. If a source has several replicas, one of them is active for each partition.
 */
import { Code } from "../../../base/errors.ts";
import { pullPartitionsMax } from "../limits.ts";
import type { ServiceMetadata } from "../../../../proto/messages/registry.ts";
import type { NodesView } from "./nodes.ts";
import {
  chooseByRendezvous,
  hashPair,
  hashText,
} from "../registry/rendezvous.ts";
import { sourceIdLabel } from "../../../base/labels.ts";
import { badId, refuse } from "./rules.ts";
import type { Refused, RegisteredService } from "./types.ts";

/** Label with the number of partitions of a source. It allows different nodes to pull them. */
export const partitionsLabel = "conveyor/partitions";

export { sourceIdLabel };

/** Capability of a source that resumes at a cursor. It sends a record again under a new number. */
export const cursorsCapability = "cursors";

/** The part of a source that one node pulls from one replica. */
export interface PullAssignment {
  readonly sourceId: string;
  /** The active replica for this assignment. */
  readonly source: RegisteredService;
  /** Undefined if the assignment has all partitions of the source. */
  readonly partition: number | undefined;
  /** Number of assignments of the source. */
  readonly of: number;
}

/** The assignments that a node owns or `keeps`. `services` are the replicas of all sources. */
export function ownedAssignments(
  services: readonly RegisteredService[],
  nodes: NodesView,
  nodeId: number,
  keeps: (sourceId: string, partition: number) => boolean = () => false,
): PullAssignment[] {
  const sources = Map.groupBy(services, sourceIdFor);
  return [...sources].flatMap(([sourceId, replicas]) => {
    const of = Math.max(...replicas.map(assignmentCountOf));
    return Array.from({ length: of }, (_, partition) => partition)
      .filter((partition) =>
        nodes.pullOwner(sourceId, partition)?.nodeId === nodeId ||
        keeps(sourceId, partition)
      )
      .map((partition) => ({
        sourceId,
        source: activeReplica(sourceId, partition, replicas),
        partition: replicas.some(isDivided) ? partition : undefined,
        of,
      }));
  });
}

/** The id of the source to which a service belongs, as a replica or alone. */
export function sourceIdFor({ identity, metadata }: RegisteredService): string {
  return metadata.labels[sourceIdLabel] || identity.serviceId;
}

/** Refuses a source id that no offset can be committed under. */
export function badSourceId(
  metadata: Pick<ServiceMetadata, "labels"> | undefined,
): Refused | undefined {
  const id = metadata?.labels[sourceIdLabel];
  if (id === undefined) return undefined;
  return badId(`metadata.labels["${sourceIdLabel}"]`, id);
}

/**
 * True if the offsets of a source are committed as if the source pushed its records. With a source
 * id of its own, the source is not found among the services, so the state expects an owner for each
 * partition. But here one node pulls all partitions.
 */
export function isUnfenced({ source, partition }: PullAssignment): boolean {
  return partition === undefined &&
    source.metadata.labels[sourceIdLabel] !== undefined;
}

/**
 * Selects a replica by rendezvous hashing, so that few partitions move if a replica joins or
 * leaves. The other replicas stand by.
 */
function activeReplica(
  sourceId: string,
  partition: number,
  replicas: readonly RegisteredService[],
): RegisteredService {
  if (replicas.length === 1) return replicas[0]!;
  // During an update to more partitions, only the updated replicas have the new ones.
  const able = replicas.filter((replica) =>
    partition < assignmentCountOf(replica)
  );
  const candidates = able.map((replica) => ({
    replica,
    hash: hashText(replica.identity.serviceId),
  }));
  const key = hashPair(hashText(sourceId), partition);
  return chooseByRendezvous(key, candidates)!.replica;
}

/**
 * The partition whose owner pulls `partition`. For an unknown source, this is `partition` itself.
 */
export function assignmentOf(
  source: RegisteredService | undefined,
  partition: number,
): number {
  return source === undefined
    ? partition
    : partition % assignmentCountOf(source);
}

/** Refuses a number of partitions that nodes cannot share. */
export function badPullPartitions(
  metadata: ServiceMetadata | undefined,
): Refused | undefined {
  const text = metadata?.labels[partitionsLabel];
  if (text === undefined || partitionsIn(text) !== undefined) return undefined;
  return refuse(
    Code.InvalidArgument,
    `metadata.labels["${partitionsLabel}"]`,
    `must be a whole number from 1 to ${pullPartitionsMax}`,
    text,
  );
}

function isDivided({ metadata }: RegisteredService): boolean {
  return metadata.labels[partitionsLabel] !== undefined;
}

export function assignmentCountOf({ metadata }: RegisteredService): number {
  return partitionsIn(metadata.labels[partitionsLabel] ?? "1") ?? 1;
}

function partitionsIn(text: string): number | undefined {
  const count = /^[1-9]\d{0,9}$/.test(text) ? Number(text) : 0;
  return count >= 1 && count <= pullPartitionsMax ? count : undefined;
}
