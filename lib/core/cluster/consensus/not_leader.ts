/**
 * The error of a node that does not lead. It contains the address of the leader, so that callers
 * can continue there.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { leaderKey } from "../../../base/metadata_keys.ts";
import type { Member } from "./members.ts";

/** Why a request that needs a leader fails, and how to get one. */
export const noLeaderReason =
  "the cluster has no leader; a majority of its nodes must run and reach each other. " +
  'If their disks are lost, run "conveyor recover" on a router that still has its data';

/** The error of a request that only a leader can process. */
export function notLeader(leader: Member | undefined): ConveyorError {
  const reason = leader === undefined
    ? noLeaderReason
    : `node ${leader.id} at ${leader.address} leads`;
  return new ConveyorError(
    Code.Unavailable,
    `Cannot take the request: ${reason}`,
    leader === undefined
      ? {}
      : { metadata: { [leaderKey]: [`${leader.id} ${leader.address}`] } },
  );
}
