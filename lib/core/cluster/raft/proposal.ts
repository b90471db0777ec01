/**
 * Decides which proposals enter the log of the leader. Proposals must fit the byte budget, and only
 * one membership change can be pending. The leader tests a change against the current membership
 * before it appends it. So every committed change can be applied.
 */
import type { Core } from "./core.ts";
import type { ConfChange, Entry, Refusal } from "./types.ts";
import {
  decodeConfChange,
  encodeConfChange,
  leaveJoint,
} from "./conf_change.ts";
import { payloadBytes } from "./entry_size.ts";
import { nextMembership } from "./membership.ts";
import { noBytes } from "./message.ts";
import { broadcastAppend } from "./replication.ts";

/** Appends proposals as leader. An empty entry replaces a membership change that is refused. */
export function handleProposals(
  core: Core,
  entries: readonly Entry[],
): Refusal | undefined {
  if (core.tracker.get(core.id) === undefined) return "notMember";
  if (core.leadTransferee !== 0) return "transferring";
  if (entries.some(({ type }) => type !== "normal")) {
    return appendChanges(core, entries);
  }
  if (!append(core, entries)) return "uncommittedFull";
  broadcastAppend(core);
  return undefined;
}

function appendChanges(
  core: Core,
  proposed: readonly Entry[],
): Refusal | undefined {
  let pendingConfIndex = core.pendingConfIndex;
  let refusal: Refusal | undefined;
  const first = core.log.lastIndex() + 1;
  const entries = proposed.map((entry, place): Entry => {
    if (entry.type === "normal") return entry;
    if (canAppend(core, pendingConfIndex, decodeConfChange(entry))) {
      pendingConfIndex = first + place;
      return entry;
    }
    refusal = "confChangeRefused";
    return { ...entry, type: "normal", data: noBytes };
  });
  if (!append(core, entries)) return "uncommittedFull";
  core.pendingConfIndex = pendingConfIndex;
  broadcastAppend(core);
  return refusal;
}

/** Appends entries to the leader's own log. Returns false if the byte budget is used up. */
export function append(core: Core, proposed: readonly Entry[]): boolean {
  const bytes = payloadBytes(proposed);
  const used = core.uncommittedBytes;
  // An empty budget accepts entries of any size, and a full one still accepts empty entries.
  if (used > 0 && bytes > 0 && used + bytes > core.config.maxUncommittedBytes) {
    return false;
  }
  core.uncommittedBytes += bytes;
  const { log } = core;
  log.append(log.copier.number(proposed, core.term, log.lastIndex() + 1));
  // The leader's ack to itself waits for its disk, like the ack of a follower.
  core.emit("MsgAppResp", core.id).index = log.lastIndex();
  return true;
}

/**
 * Proposes to leave a joint membership with `autoLeave` after it is applied. If the proposal is
 * refused, it is repeated after the next applied entry or cancelled transfer.
 */
export function maybeAutoLeave(core: Core): void {
  const { membership } = core.tracker;
  if (core.role !== "leader" || !membership.autoLeave) return;
  if (core.log.applied < core.pendingConfIndex) return;
  const { type, data } = encodeConfChange(leaveJoint);
  handleProposals(core, [{ term: 0, index: 0, type, data }]);
}

function canAppend(
  core: Core,
  pendingConfIndex: number,
  change: ConfChange | undefined,
): boolean {
  if (change === undefined || pendingConfIndex > core.log.applied) return false;
  return !("rule" in nextMembership(core.tracker.membership, change));
}
