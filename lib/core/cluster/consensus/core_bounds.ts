/** Limits for the work that the Raft core of a node has in flight. */
import { uncommittedBytesMax } from "../limits.ts";
import type { Config } from "../raft/types.ts";

/** Entries in one append message. More would delay the next heartbeat. */
const appendBytesMax = 256 * 1024;
/** Append messages without an answer of the follower, and their bytes. The next ones wait. */
const appendsInFlightMax = 256;
const appendBytesInFlightMax = 16 * 1024 * 1024;
/** Committed entries that are being applied. More wait in the log. */
const applyingBytesMax = 8 * 1024 * 1024;
/**
 * Rounds of reads, each for one node, that a leader confirms together. More are requested again.
 */
const readRoundsMax = 1_000;

/** The options of the core that are limits. */
export type CoreBounds = Pick<
  Config,
  | "maxBytesPerMessage"
  | "maxInflightMessages"
  | "maxInflightBytes"
  | "maxCommittedBytesPerReady"
  | "maxUncommittedBytes"
  | "maxPendingReads"
>;

/** The limits of a running node. */
export const coreBounds: CoreBounds = {
  maxBytesPerMessage: appendBytesMax,
  maxInflightMessages: appendsInFlightMax,
  maxInflightBytes: appendBytesInFlightMax,
  maxCommittedBytesPerReady: applyingBytesMax,
  maxUncommittedBytes: uncommittedBytesMax,
  maxPendingReads: readRoundsMax,
};
