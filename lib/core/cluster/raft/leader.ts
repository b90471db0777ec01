/**
 * Handles the messages of a leader in its current term. It takes proposals, tracks the acks of each
 * member, advances the commit index, confirms reads, and transfers the lead on request.
 */
import { invariant } from "../../../base/invariant.ts";
import type { Core } from "./core.ts";
import type { Message, Refusal } from "./types.ts";
import type { Progress } from "./progress.ts";
import type { ConfirmedRead } from "./read_index.ts";
import { noBytes } from "./message.ts";
import { append, handleProposals } from "./proposal.ts";
import {
  broadcastAppend,
  broadcastHeartbeat,
  committedInTerm,
  getsBatches,
  maybeCommit,
  maybeSendAppend,
  sendBacklog,
} from "./replication.ts";

/** Takes the lead: appends an empty entry of the new term, and sends it to all members. */
export function lead(core: Core): void {
  core.becomeLeader();
  const opened = append(core, [
    { term: 0, index: 0, type: "normal", data: noBytes },
  ]);
  invariant(opened, "the first entry of a term was refused");
  broadcastAppend(core);
}

export function stepLeader(core: Core, message: Message): Refusal | undefined {
  const { type, from } = message;
  if (type === "MsgProp") return handleProposals(core, message.entries);
  if (type === "MsgReadIndex") return handleRead(core, message);
  invariant(
    type !== "MsgApp" && type !== "MsgHeartbeat" && type !== "MsgSnap",
    "two leaders in one term",
  );
  const progress = core.tracker.get(from);
  if (progress === undefined) return "unknownPeer";
  if (type === "MsgAppResp") {
    // An ack past the end of this log is invalid. No commit can depend on it.
    if (message.index > core.log.lastIndex()) return "malformed";
    progress.answered();
    if (message.reject) handleRejection(core, message, progress);
    else handleAck(core, message, progress);
  } else if (type === "MsgHeartbeatResp") {
    handleHeartbeatResponse(core, message, progress);
  } else if (type === "MsgTransferLeader") {
    return transfer(core, from, progress);
  }
  return undefined;
}

/** Answers the reads that a quorum has confirmed. This node counts as part of the quorum. */
export function releaseReads(core: Core): void {
  const { reads, tracker } = core;
  if (!reads.waiting) return;
  const confirmed = tracker.reachedByQuorum((id) =>
    id === core.id ? Infinity : reads.answeredBy(id)
  );
  for (const read of reads.take(confirmed)) answerRead(core, read);
}

/**
 * Advances the commit index to the entries of a quorum, and sends it to all members. Returns false
 * if it did not change.
 */
export function commit(core: Core): boolean {
  if (!maybeCommit(core)) return false;
  // This is the first commit of the term, so postponed reads can start.
  if (core.reads.startPostponed(core.log.committed)) confirmReads(core);
  broadcastAppend(core);
  return true;
}

function handleRead(core: Core, message: Message): Refusal | undefined {
  if (core.reads.full) return "tooManyReads";
  if (committedInTerm(core)) {
    core.reads.start(message, core.log.committed);
    confirmReads(core);
  } else {
    core.reads.postpone(message);
  }
  return undefined;
}

function confirmReads(core: Core): void {
  broadcastHeartbeat(core);
  releaseReads(core);
}

function answerRead(core: Core, read: ConfirmedRead): void {
  const { from, context, index } = read;
  if (from === core.id) {
    core.readStates.push({ index, context });
    return;
  }
  const answer = core.emit("MsgReadIndexResp", from);
  answer.index = index;
  answer.context = context;
  if (getsBatches(core, from)) sendBacklog(core, from);
}

function handleRejection(
  core: Core,
  { from, index, rejectHint, logTerm }: Message,
  progress: Progress,
): void {
  // The hint skips entries that the follower cannot have: those of later terms.
  const next = logTerm > 0
    ? core.log.findConflict(rejectHint, logTerm).index
    : rejectHint;
  if (!progress.maybeDecrease(index, next)) return;
  if (progress.state === "replicate") progress.becomeProbe();
  maybeSendAppend(core, from, true);
}

function handleAck(
  core: Core,
  { from, index }: Message,
  progress: Progress,
): void {
  // An ack can end the probing of a member that already has all entries.
  const probed = progress.state === "probe" && progress.match === index;
  if (!progress.maybeUpdate(index) && !probed) return;
  if (progress.state === "replicate") {
    progress.inflights.freeUpTo(index);
    if (getsBatches(core, from)) return;
  } else if (
    progress.state === "probe" ||
    // Any snapshot will do if the log continues directly after it.
    progress.match + 1 >= core.log.firstIndex()
  ) {
    progress.becomeReplicate();
  }
  commit(core);
  if (from === core.id) return;
  sendBacklog(core, from);
  if (from === core.leadTransferee && progress.match === core.log.lastIndex()) {
    core.emit("MsgTimeoutNow", from);
  }
}

function handleHeartbeatResponse(
  core: Core,
  { from, context }: Message,
  progress: Progress,
): void {
  progress.answered();
  // The member is alive, so sending can resume. If the window is full, the member gets an empty
  // append. Its answer opens the window again, even if all appends in it were lost.
  progress.resume();
  if (progress.match < core.log.lastIndex() || progress.state === "probe") {
    maybeSendAppend(core, from, true);
  }
  if (getsBatches(core, from)) sendBacklog(core, from);
  if (context.length === 0) return;
  core.reads.answer(from, context);
  releaseReads(core);
}

function transfer(
  core: Core,
  to: number,
  progress: Progress,
): Refusal | undefined {
  if (progress.learner) return "unknownPeer";
  if (to === core.id) {
    // A transfer to the leader itself cancels the current transfer.
    core.abortTransfer();
    return undefined;
  }
  // The member has one election timeout to take over. After that the leader accepts proposals
  // again. A repeated request does not extend this time.
  const isNew = core.leadTransferee !== to;
  if (isNew) core.electionElapsed = 0;
  core.leadTransferee = to;
  if (progress.match === core.log.lastIndex()) {
    core.emit("MsgTimeoutNow", to);
  } else if (isNew) {
    progress.resume();
    maybeSendAppend(core, to, true);
  }
  return undefined;
}
