/**
 * Handles every message. The rules of terms come first and are the same for all roles. The rules of
 * the role follow. A message of a later term makes the node a follower. A message of an earlier
 * term changes nothing. At most, its sender learns the later term.
 */
import type { Core } from "./core.ts";
import type { Message, Refusal } from "./types.ts";
import { stepCandidate } from "./candidate.ts";
import { answerVoteRequest, startElection } from "./election.ts";
import { stepFollower } from "./follower.ts";
import { stepLeader } from "./leader.ts";
import { isTransfer } from "./message.ts";
import { maybeAutoLeave } from "./proposal.ts";
import { broadcastHeartbeat } from "./replication.ts";

/** Handles one message. */
export function step(core: Core, message: Message): Refusal | undefined {
  const { type, term } = message;
  if (term > core.term) {
    if (ignoresVote(core, message)) return undefined;
    adoptTerm(core, message);
  } else if (term < core.term && term !== 0) {
    refuseOldTerm(core, message);
    return undefined;
  }
  if (type === "MsgVote" || type === "MsgPreVote") {
    answerVoteRequest(core, message);
    return undefined;
  }
  switch (core.role) {
    case "follower":
      return stepFollower(core, message);
    case "leader":
      return stepLeader(core, message);
    default:
      return stepCandidate(core, message);
  }
}

/** Advances time by one tick. */
export function tick(core: Core): void {
  if (core.role === "leader") tickLeader(core);
  else tickElection(core);
}

function tickElection(core: Core): void {
  core.electionElapsed++;
  if (core.electionElapsed < core.electionTimeout) return;
  // A node without a vote starts no election, but it must not go on believing in a silent leader.
  if (!core.promotable()) return void (core.lead = 0);
  core.electionElapsed = 0;
  startElection(core, core.config.preVote ? "preElection" : "election");
}

function tickLeader(core: Core): void {
  const { config } = core;
  core.heartbeatElapsed++;
  core.electionElapsed++;
  if (core.electionElapsed >= config.electionTicks) {
    core.electionElapsed = 0;
    if (config.checkQuorum && !core.tracker.checkQuorumActive(core.id)) {
      core.becomeFollower(core.term, 0);
      return;
    }
    // The other node did not take over in time. Proposals must not wait for it forever.
    if (core.leadTransferee !== 0) {
      core.abortTransfer();
      maybeAutoLeave(core);
    }
  }
  core.heartbeatElapsed %= config.heartbeatTicks;
  broadcastHeartbeat(core, core.heartbeatElapsed);
}

/** True if a vote request is ignored, including its term, because the leader is alive. */
function ignoresVote(core: Core, message: Message): boolean {
  const { type } = message;
  if (type !== "MsgVote" && type !== "MsgPreVote") return false;
  return core.config.checkQuorum && core.lead !== 0 &&
    core.electionElapsed < core.config.electionTicks && !isTransfer(message);
}

function adoptTerm(core: Core, { type, term, from, reject }: Message): void {
  // The term of a pre-vote may never begin. Only a rejection has a real term.
  if (type === "MsgPreVote" || (type === "MsgPreVoteResp" && !reject)) return;
  const leads = type === "MsgApp" || type === "MsgHeartbeat" ||
    type === "MsgSnap";
  core.becomeFollower(term, leads ? from : 0);
}

function refuseOldTerm(core: Core, { type, from }: Message): void {
  const { checkQuorum, preVote } = core.config;
  if (type === "MsgPreVote") {
    core.emit("MsgPreVoteResp", from).reject = true;
  } else if (
    (checkQuorum || preVote) && (type === "MsgApp" || type === "MsgHeartbeat")
  ) {
    // This node has a later term, for example after an election that it lost. The others ignore its
    // vote requests, so it could never rejoin. The term of this answer makes the old leader step
    // down.
    core.emit("MsgAppResp", from);
  }
}
