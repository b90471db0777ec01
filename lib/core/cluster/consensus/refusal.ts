/** The errors of requests that were not accepted. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { commandBytesMax, uncommittedBytesMax } from "../limits.ts";
import { leaderlessKey } from "../../../base/metadata_keys.ts";
import type { Refusal } from "../raft/types.ts";
import { noLeaderReason } from "./not_leader.ts";

/** Pause that an overloaded router requests from its callers. */
const overloadPauseMs = 500;

/** The error for a request that the core refused. The request had no effect. */
export function refusalError(refusal: Refusal): ConveyorError {
  const [code, reason] = reasons[refusal];
  const text = `Cannot take the request: ${reason}`;
  return code === Code.ResourceExhausted
    ? overloaded(text)
    : new ConveyorError(code, text);
}

/** The error of an overloaded node. The caller should try again later. */
export function overloaded(text: string): ConveyorError {
  return new ConveyorError(Code.ResourceExhausted, text, {
    retryDelayMs: overloadPauseMs,
  });
}

const reasons: { readonly [refusal in Refusal]: readonly [Code, string] } = {
  noLeader: [Code.Unavailable, noLeaderReason],
  notMember: [Code.Unavailable, "this node is no longer a member"],
  transferring: [Code.Unavailable, "the lead is being transferred"],
  uncommittedFull: [
    Code.ResourceExhausted,
    `over ${uncommittedBytesMax} bytes wait to be applied`,
  ],
  confChangeRefused: [
    Code.FailedPrecondition,
    "another membership change is in progress, or this one does not match the members",
  ],
  unknownPeer: [Code.NotFound, "the node is not a member"],
  cannotCampaign: [Code.FailedPrecondition, "the node cannot lead now"],
  tooManyReads: [Code.ResourceExhausted, "too many reads wait to be confirmed"],
  malformed: [Code.Internal, "the core found it malformed"],
};

/** The cluster has had no leader for longer than an election takes. */
export function noQuorum(cause: ConveyorError): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `Cannot take the request: ${noLeaderReason}`,
    { cause, metadata: { [leaderlessKey]: ["true"] } },
  );
}

/** The command is too large for the log. */
export function tooLarge(bytes: number): ConveyorError {
  const description =
    `must be at most ${commandBytesMax} bytes, found ${bytes}`;
  // Not ResourceExhausted: a retry cannot help.
  return new ConveyorError(
    Code.InvalidArgument,
    `Cannot propose the command: it ${description}`,
    { details: [{ field: "command", description }] },
  );
}

/** The error with which a removed node stops. */
export function removed(nodeId: number): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot continue: node ${nodeId} was removed from the cluster; wipe its data directory and let it join under a new id`,
  );
}

/** The error with which a node stops whose history has lost. */
export class OtherHistoryError extends ConveyorError {
  constructor(leader: number) {
    super(
      Code.Unavailable,
      `Cannot follow node ${leader}: the cluster has gone on without changes that this node has, as after a restore of older disks. ` +
        "At its next start, the router puts its state aside and joins again",
    );
  }
}

/** The error of requests that wait while the node closes. */
export function closed(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "Cannot continue: this node is closing",
  );
}

/** The node did not finish the request within `ms`. */
export function unfinished(ms: number): ConveyorError {
  return new ConveyorError(
    Code.DeadlineExceeded,
    `Cannot finish the request within ${ms} ms; it may have been applied`,
  );
}
