// Pure: no I/O, no clock, no randomness.
/**
 * Each write to a buffer has a mark, which is equal in its retries. So the buffer can tell the router's own repeat
 * from a record that is sent again:
 *
 *   a shop pushes order 7, and the write times out      the write's mark
 *   the router writes it again                          the same mark, so it is a repeat
 *   the shop pushes order 7 again after its ack         a higher mark, so it is delivered
 */
import { writeMarkMin } from "../../records/batch_marks.ts";
import type { PartitionWindow } from "../acks/partition_window.ts";
import type { FlowContext } from "../flow_context.ts";
import type { LaneBatch } from "./lane_batch.ts";

/** The first records that share a mark. A write ends after them, because a retry must get the mark of its first attempt. */
export interface MarkedRecords {
  readonly count: number;
  /** 0 if there is none. */
  readonly mark: number;
}

let lastMark = 0;

export function firstMarked(
  { tracker, ports: { offsets, clock } }: FlowContext,
  batch: Pick<LaneBatch, "ownMark">,
  slots: Uint32Array,
): MarkedRecords {
  const mark = batch.ownMark ||= nextMark(clock.nowMs());
  // For a record that was in flight at a reset or a restore. Its resend can be in the same batch, with the same id.
  const outdatedMark = mark - 1;
  const restoredAt = offsets.restoredAt?.() ?? 0;
  const known = new Map<PartitionWindow, boolean>();
  const isPresent = ({ account, partition, epoch }: PartitionWindow): boolean =>
    epoch === (offsets.committed(account.sourceId, partition)?.epoch ?? 0);
  const markOf = (slot: number): number => {
    const window = tracker.windowOf(slot);
    // Two replayed dead letters can have the same id.
    if (window === undefined) return 0;
    if (tracker.batchOf(slot).restoredAt !== restoredAt) return outdatedMark;
    return known.getOrInsertComputed(window, isPresent) ? mark : outdatedMark;
  };
  const first = markOf(slots[0]!);
  let count = 1;
  while (count < slots.length && markOf(slots[count]!) === first) count++;
  return { count, mark: first };
}

/** The time in µs, so that the marks of all routers have an order. In one process, they rise by at least 2. */
function nextMark(nowMs: number): number {
  lastMark = Math.max(lastMark + 2, writeMarkMin + 1, Math.floor(nowMs * 1e3));
  return lastMark;
}
