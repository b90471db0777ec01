/**
 * Handles the messages of a candidate or pre-candidate in its current term. It counts the answers
 * to its own vote requests, and becomes a follower when it hears from a leader.
 */
import type { Core } from "./core.ts";
import type { Message, Refusal } from "./types.ts";
import { campaign, countVote } from "./election.ts";
import { followLeader } from "./follower.ts";
import { lead } from "./leader.ts";

export function stepCandidate(
  core: Core,
  message: Message,
): Refusal | undefined {
  const pre = core.role === "preCandidate";
  switch (message.type) {
    case "MsgApp":
    case "MsgHeartbeat":
    case "MsgSnap":
      core.becomeFollower(message.term, message.from);
      followLeader(core, message);
      return undefined;
    case "MsgProp":
    case "MsgReadIndex":
    case "MsgTransferLeader":
      return "noLeader";
    case "MsgPreVoteResp":
      if (pre) handleVoteResponse(core, message);
      return undefined;
    case "MsgVoteResp":
      if (!pre) handleVoteResponse(core, message);
      return undefined;
    default:
      return undefined;
  }
}

function handleVoteResponse(core: Core, answer: Message): void {
  const result = countVote(core, answer);
  if (result === "lost") core.becomeFollower(core.term, 0);
  if (result !== "won") return;
  if (core.role === "preCandidate") campaign(core, "election");
  else lead(core);
}
