/**
 * Sends the leader's messages to its followers: appends within the window of each follower,
 * snapshots if the next entries are compacted, and heartbeats. Also advances the commit index. For
 * that, a quorum must have an entry of the leader's own term on disk.
 */
import type { Core } from "./core.ts";
import { payloadBytes } from "./entry_size.ts";
import { noEntries } from "./message.ts";
import type { Progress } from "./progress.ts";

/** Sends the next append to all members that get entries at once, in ascending order of their ids. */
export function broadcastAppend(core: Core): void {
  for (const id of core.tracker.ids) {
    if (id !== core.id && !getsBatches(core, id)) {
      maybeSendAppend(core, id, true);
    }
  }
}

/** While the leader or the membership changes, learners get the news at once too. */
export function getsBatches(core: Core, id: number): boolean {
  return core.config.batchesForLearners === true &&
    core.tracker.get(id)?.learner === true && committedInTerm(core) &&
    core.pendingConfIndex <= core.log.applied;
}

/** Sends all entries that fit the window of `to`, and the commit index if that is new to it. */
export function sendBacklog(core: Core, to: number): void {
  if (core.tracker.get(to)!.canBumpCommit(core.log.committed)) {
    maybeSendAppend(core, to, true);
  }
  while (maybeSendAppend(core, to, false)) { /* as far as the window goes */ }
}

/**
 * Sends the next append or snapshot to `to`, unless it is paused. Returns false if nothing was
 * sent. An empty append sends a new commit index, and shows a follower with a full window that the
 * leader is alive.
 */
export function maybeSendAppend(
  core: Core,
  to: number,
  sendEmpty: boolean,
): boolean {
  const progress = core.tracker.get(to)!;
  if (progress.paused) return false;
  const { log, config } = core;
  const previous = progress.next - 1;
  const previousTerm = log.term(previous);
  const blocked = progress.state === "replicate" && progress.inflights.full;
  const entries = blocked
    ? noEntries
    : log.entriesFrom(progress.next, config.maxBytesPerMessage);
  if (previousTerm === undefined || entries === undefined) {
    return maybeSendSnapshot(core, to, progress);
  }
  if (entries.length === 0 && !sendEmpty) return false;
  const message = core.emit("MsgApp", to);
  message.index = previous;
  message.logTerm = previousTerm;
  message.entries = entries;
  message.commit = log.committed;
  progress.sentEntries(entries.length, payloadBytes(entries));
  progress.sentCommit(log.committed);
  return true;
}

/**
 * Sends the heartbeats of tick `turn` of an interval, with the number of the newest unconfirmed read.
 * Learners take turns, so that their batches do not delay a write together. Without `turn`, the heartbeats
 * only confirm reads.
 */
export function broadcastHeartbeat(core: Core, turn?: number): void {
  const { batchesForLearners, heartbeatTicks } = core.config;
  const stamp = core.reads.stamp();
  for (const id of core.tracker.ids) {
    const progress = core.tracker.get(id)!;
    const isDue = batchesForLearners && progress.learner
      ? turn === id % heartbeatTicks
      : !turn;
    if (id === core.id || !isDue) continue;
    const message = core.emit("MsgHeartbeat", id);
    // The commit index must not exceed the entries that the follower has confirmed, because its log
    // may differ after them.
    message.commit = Math.min(progress.match, core.log.committed);
    message.context = stamp;
    progress.sentCommit(message.commit);
  }
}

/** Advances the commit index to the entries of a quorum. Returns false if it did not change. */
export function maybeCommit(core: Core): boolean {
  return core.log.maybeCommit(core.tracker.committed(), core.term);
}

/**
 * True if the leader has committed an entry of its own term. Only then does it know the commit
 * index.
 */
export function committedInTerm(core: Core): boolean {
  return core.log.term(core.log.committed) === core.term;
}

function maybeSendSnapshot(
  core: Core,
  to: number,
  progress: Progress,
): boolean {
  // Snapshots are expensive, so only members that answer get one.
  if (!progress.recentActive) return false;
  const snapshot = core.log.snapshot();
  if (snapshot === undefined) return false;
  progress.becomeSnapshot(snapshot.index);
  core.emit("MsgSnap", to).snapshot = snapshot;
  return true;
}
