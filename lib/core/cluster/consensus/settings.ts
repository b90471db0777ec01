/**
 * Resolves the election times and log limits of a node. All nodes of a cluster should have the same
 * times. They may differ for a while, for instance during a change of the configuration.
 */
import { electionTimeoutMs, heartbeatIntervalMs } from "../limits.ts";
import { invalidArgument } from "../../../base/errors.ts";
import { integerOption, timeOption } from "../../../base/options.ts";
import {
  optionNames,
  refuseUnknownOptions,
} from "../../../base/unknown_options.ts";

/** Size of the log after which a snapshot is created. */
export const snapshotLogBytes = 32 * 1024 * 1024;
/** Entries kept before a snapshot, so that a node slightly behind needs no snapshot. */
const logTailEntries = 10_000;

/** Options of a node in a cluster. */
export interface ConsensusOptions {
  /** Time between heartbeats of the leader, in ms. @default 100 */
  readonly heartbeatIntervalMs?: number;
  /**
   * Shortest time without a leader before a node starts an election, in ms. Each time is drawn from
   * once to twice this.
   * @default 1000
   */
  readonly electionTimeoutMs?: number;
  /**
   * Bytes of log after which the state is written as a snapshot. A log that grows slowly gets one earlier.
   * @default 33554432 (32 MiB)
   */
  readonly snapshotLogBytes?: number;
  /**
   * Entries kept behind a snapshot, so that a node that is slightly behind needs no snapshot.
   * @default 10000
   */
  readonly logTailEntries?: number;
}

const consensusNames = optionNames<ConsensusOptions>({
  heartbeatIntervalMs: true,
  electionTimeoutMs: true,
  snapshotLogBytes: true,
  logTailEntries: true,
});

/** The options with their defaults. Raft counts these times in ticks. */
export interface ConsensusSettings {
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  readonly electionTicks: number;
  readonly snapshotLogBytes: number;
  readonly logTailEntries: number;
}

/** Ticks per heartbeat interval. Election timeouts differ by whole ticks. */
const ticksPerHeartbeat = 5;

/** Checks `options` and fills in the defaults. */
export function resolveConsensusOptions(
  options: ConsensusOptions = {},
): ConsensusSettings {
  refuseUnknownOptions("consensus", options, consensusNames);
  const heartbeatMs = timeOption(
    "heartbeatIntervalMs",
    options.heartbeatIntervalMs,
    heartbeatIntervalMs,
    ticksPerHeartbeat,
  );
  const electionMs = timeOption(
    "electionTimeoutMs",
    options.electionTimeoutMs,
    Math.max(electionTimeoutMs, 2 * heartbeatMs),
  );
  if (electionMs < 2 * heartbeatMs) {
    throw invalidArgument(
      "electionTimeoutMs",
      `must be at least twice "heartbeatIntervalMs", which is ${heartbeatMs}`,
      electionMs,
    );
  }
  const tickMs = heartbeatMs / ticksPerHeartbeat;
  return {
    tickMs,
    heartbeatTicks: ticksPerHeartbeat,
    electionTicks: Math.round(electionMs / tickMs),
    snapshotLogBytes: integerOption(
      "snapshotLogBytes",
      options.snapshotLogBytes,
      snapshotLogBytes,
      1,
    ),
    logTailEntries: integerOption(
      "logTailEntries",
      options.logTailEntries,
      logTailEntries,
      0,
    ),
  };
}
