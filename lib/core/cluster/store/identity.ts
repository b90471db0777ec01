/**
 * The owner of a store: a cluster and a node number. A store refuses any other node, as a node on
 * the disk of another one would break the promises that the other has made.
 */
import { integerOption, requiredString } from "../../../base/options.ts";
import { openRecord, readInteger, recordKind, seal, unseal } from "./record.ts";
import { StorageError } from "./storage_error.ts";
import type { NodeIdentity } from "./store.ts";

/** Format of the whole store. Raise it if the previous release could not read the new form. */
export const storeFormat = 2;

/** Checks the identity as an option. */
export function resolveIdentity(identity: NodeIdentity): NodeIdentity {
  const { clusterId, nodeId } = identity;
  return {
    clusterId: requiredString("clusterId", clusterId),
    nodeId: integerOption("nodeId", nodeId, 0, 1),
  };
}

/** Refuses a store at `place` that belongs to another node. */
export function checkOwner(
  place: string,
  owner: NodeIdentity,
  identity: NodeIdentity,
): void {
  if (
    owner.clusterId === identity.clusterId && owner.nodeId === identity.nodeId
  ) return;
  throw new StorageError(
    "otherNode",
    `Cannot use ${place} for ${shown(identity)}: it belongs to ${
      shown(owner)
    }; start with that cluster and node id, or with an empty data directory`,
  );
}

/** The identity record of a store. */
export interface IdentityRecord extends NodeIdentity {
  readonly format: number;
  /** How often the store was opened. */
  readonly incarnation: number;
  /** Random id from the creation of the store; empty in format 1. */
  readonly storeId: string;
}

export function encodeIdentity(record: IdentityRecord): Uint8Array {
  return seal(
    openRecord(recordKind.identity)
      .uint64(record.format)
      .uint64(record.incarnation)
      .uint64(record.nodeId)
      .string(record.clusterId)
      .string(record.storeId),
  );
}

/** The format is checked first, as a newer one may give the other fields another meaning. */
export function decodeIdentity(
  place: string,
  sealed: Uint8Array,
): IdentityRecord {
  return unseal(recordKind.identity, sealed, (body) => {
    const format = readInteger(body);
    if (format > storeFormat) {
      throw new StorageError(
        "newerFormat",
        `Cannot use ${place}: a newer version wrote it in format ${format}, and this ` +
          `version reads formats up to ${storeFormat}; start the newer version again`,
      );
    }
    return {
      format,
      incarnation: readInteger(body),
      nodeId: readInteger(body),
      clusterId: body.string(),
      storeId: format < 2 ? "" : body.string(),
    };
  });
}

function shown({ clusterId, nodeId }: NodeIdentity): string {
  return `node ${nodeId} of cluster ${JSON.stringify(clusterId)}`;
}
