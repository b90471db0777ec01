/**
 * Creates messages, says which of them must wait for the disk, and validates those of peers.
 */
import type { Entry, Message, MessageType } from "./types.ts";

/** A message that is not complete yet. */
export type Draft = { -readonly [Key in keyof Message]: Message[Key] };

export const noEntries: readonly Entry[] = [];
export const noBytes: Uint8Array = new Uint8Array(0);
/**
 * Context of the vote requests of a leadership transfer. It overrides the lease of the old leader.
 */
export const transferContext: Uint8Array = new Uint8Array(
  "CampaignTransfer".split("").map((char) => char.charCodeAt(0)),
);

/**
 * Creates a message with all fields. All messages have the same shape, because this keeps the hot
 * paths fast.
 */
export function draft(
  type: MessageType,
  from: number,
  to: number,
  term: number,
): Draft {
  return {
    type,
    from,
    to,
    term,
    logTerm: 0,
    index: 0,
    entries: noEntries,
    commit: 0,
    vote: 0,
    reject: false,
    rejectHint: 0,
    snapshot: undefined,
    context: noBytes,
  };
}

/**
 * True if the message promises something that a crash must not undo. These messages are vote
 * requests, votes, answers to pre-votes, and acks. They wait until the job of their Ready, and all
 * jobs before it, are durable. The appends and heartbeats of a leader promise nothing about its own
 * disk, so they can be sent at once.
 */
export function waitsForPersist(message: Message): boolean {
  return message.type === "MsgVote" || answersFromDisk(message.type);
}

/** True if messages of this type wait for the persist job, after all others. */
export function answersFromDisk(type: MessageType): boolean {
  return type === "MsgAppResp" || type === "MsgVoteResp" ||
    type === "MsgPreVoteResp";
}

/** True for answers to messages of this node. Only members can send them. */
export function isResponse(type: MessageType): boolean {
  return answersFromDisk(type) || type === "MsgHeartbeatResp" ||
    type === "MsgReadIndexResp";
}

/**
 * True if followers forward messages of this type to the leader. `from` keeps the original sender.
 */
export function isForwarded(type: MessageType): boolean {
  return type === "MsgProp" || type === "MsgReadIndex" ||
    type === "MsgTransferLeader";
}

/** True if a vote request belongs to a leadership transfer. */
export function isTransfer(message: Message): boolean {
  const { context } = message;
  return context.length === transferContext.length &&
    context.every((byte, at) => byte === transferContext[at]);
}

/**
 * True if the fields are consistent. The messages of peers are checked with this function first.
 */
export function isWellFormed(message: Message): boolean {
  const { type, from, term } = message;
  if (!isCount(from) || !isCount(term) || !hasCounts(message)) return false;
  const timeless = type === "MsgProp" || type === "MsgReadIndex";
  if (from === 0 || timeless !== (term === 0)) return false;
  if (type === "MsgApp") return continues(message);
  if (type === "MsgProp") return message.entries.length > 0;
  if (type === "MsgSnap") {
    const { snapshot } = message;
    return snapshot !== undefined && isCount(snapshot.index) &&
      snapshot.index > 0 && isCount(snapshot.term) && snapshot.term <= term;
  }
  return true;
}

function hasCounts(message: Message): boolean {
  const { index, logTerm, commit, rejectHint } = message;
  return isCount(index) && isCount(logTerm) && isCount(commit) &&
    isCount(rejectHint);
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

/**
 * True if the entries follow `index` without a gap, and their terms never decrease and never exceed
 * the term of the sender.
 */
function continues(message: Message): boolean {
  let { index, logTerm: term } = message;
  for (const entry of message.entries) {
    if (entry.index !== ++index || entry.term < term) return false;
    term = entry.term;
  }
  return term <= message.term;
}
