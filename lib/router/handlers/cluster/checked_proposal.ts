/** Checks a proposal that another node sends for the log. */
import type { CommandLevels } from "../../../core/cluster/consensus/command_level.ts";
import { invalidArgument } from "../../../base/errors.ts";
import { requestIdBytes } from "../../../base/metadata_keys.ts";
import type { ProposeRequest } from "../../../../proto/messages/cluster.ts";

/** A command, with the range of levels at which it may be written. */
export interface Proposal {
  readonly requestId: Uint8Array;
  readonly command: Uint8Array;
  readonly levels: CommandLevels;
}

/** Reads the proposal of a request. */
export function checkedProposal(
  { requestId, command, level, leastLevel }: ProposeRequest,
): Proposal {
  if (requestId.length !== requestIdBytes) {
    throw invalidArgument(
      "request_id",
      `must have ${requestIdBytes} bytes`,
      requestId,
    );
  }
  if (command.length === 0) {
    throw invalidArgument("command", "must not be empty", command);
  }
  if (leastLevel > level) {
    throw invalidArgument(
      "least_level",
      `must be at most ${level}, the level of the command`,
      leastLevel,
    );
  }
  return { requestId, command, levels: { full: level, least: leastLevel } };
}
