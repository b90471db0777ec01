/**
 * Validates the configuration of a node. Without this check, a bad value could cause a group that
 * never elects a leader, never sends, or never accepts a proposal.
 */
import { invalidArgument } from "../../../base/errors.ts";
import type { Config } from "./types.ts";

/** Throws a ConveyorError (InvalidArgument) that names the first bad option. */
export function checkConfig(config: Config): void {
  const { id, electionTicks, heartbeatTicks } = config;
  if (!isPositive(id)) {
    throw invalidArgument("id", "must be a positive integer", id);
  }
  if (!isPositive(heartbeatTicks)) {
    throw invalidArgument(
      "heartbeatTicks",
      "must be a positive integer",
      heartbeatTicks,
    );
  }
  if (!isPositive(electionTicks) || electionTicks <= heartbeatTicks) {
    throw invalidArgument(
      "electionTicks",
      "must be an integer above heartbeatTicks",
      electionTicks,
    );
  }
  for (const name of bounds) {
    const value = config[name];
    if (value !== Infinity && !isPositive(value)) {
      throw invalidArgument(
        name,
        "must be a positive integer or Infinity",
        value,
      );
    }
  }
}

const bounds = [
  "maxBytesPerMessage",
  "maxInflightMessages",
  "maxInflightBytes",
  "maxCommittedBytesPerReady",
  "maxUncommittedBytes",
  "maxPendingReads",
] as const;

function isPositive(value: number): boolean {
  return Number.isSafeInteger(value) && value > 0;
}
