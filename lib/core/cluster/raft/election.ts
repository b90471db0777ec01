/**
 * Elections: which nodes can be candidates, how a node votes, and how a candidate counts the
 * answers. A vote counts when it is on disk. This also holds for the candidate's own vote, so the
 * candidate's answer to itself waits for the persist job like every other answer.
 */
import type { Core } from "./core.ts";
import type { Message, Refusal } from "./types.ts";
import { decodeConfChange } from "./conf_change.ts";
import { ascending } from "./membership.ts";
import { transferContext } from "./message.ts";
import type { VoteResult } from "./quorum.ts";

export type Campaign = "preElection" | "election" | "transfer";

/** Bytes of log that one step of the search for membership changes reads. */
const scanBytes = 1 << 20;

/** Starts an election if this node can be a candidate now. */
export function startElection(core: Core, kind: Campaign): Refusal | undefined {
  if (core.role === "leader" || !core.promotable()) return "cannotCampaign";
  // A committed change may have removed this node, or changed the voters.
  if (hasUnappliedConfChange(core)) return "cannotCampaign";
  campaign(core, kind);
  return undefined;
}

/** Asks all voters of both halves, in ascending order of their ids. */
export function campaign(core: Core, kind: Campaign): void {
  const asking = kind === "preElection";
  if (asking) core.becomePreCandidate();
  else core.becomeCandidate(kind === "transfer" ? 1 : core.config.termStep?.());
  const term = asking ? core.term + 1 : core.term;
  const { voters, votersOutgoing } = core.tracker.membership;
  const last = core.log.last();
  for (const id of ascending([...voters, ...votersOutgoing])) {
    if (id === core.id) {
      core.emit(asking ? "MsgPreVoteResp" : "MsgVoteResp", id, term);
      continue;
    }
    const request = core.emit(asking ? "MsgPreVote" : "MsgVote", id, term);
    request.index = last.index;
    request.logTerm = last.term;
    if (kind === "transfer") request.context = transferContext;
  }
}

export function countVote(core: Core, answer: Message): VoteResult {
  core.tracker.recordVote(answer.from, !answer.reject);
  return core.tracker.voteResult();
}

/** Answers a vote request, after the rules of terms were applied. */
export function answerVoteRequest(core: Core, request: Message): void {
  const pre = request.type === "MsgPreVote";
  const type = pre ? "MsgPreVoteResp" : "MsgVoteResp";
  const free = core.vote === request.from ||
    (core.vote === 0 && core.lead === 0) ||
    (pre && request.term > core.term);
  const candidate = { index: request.index, term: request.logTerm };
  if (!free || !core.log.isUpToDate(candidate)) {
    core.emit(type, request.from).reject = true;
    return;
  }
  // The answer has the requested term. For a pre-vote, that term has not begun yet.
  core.emit(type, request.from, request.term);
  if (pre) return;
  core.electionElapsed = 0;
  core.voteFor(request.from);
}

function hasUnappliedConfChange(core: Core): boolean {
  const { log } = core;
  let index = log.applied + 1;
  while (index <= log.committed) {
    const page = log.slice(index, log.committed + 1, scanBytes);
    if (page.some((entry) => decodeConfChange(entry) !== undefined)) {
      return true;
    }
    index += page.length;
  }
  return false;
}
