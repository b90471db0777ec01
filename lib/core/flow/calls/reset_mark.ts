// Pure: no I/O, no clock, no randomness.
/**
 * A buffer drops a repeat only if it has the same mark as the first record. A record from a sender has the mark of its
 * write, so the buffer drops only the router's own repeat of that write:
 *
 *   a shop pushes order 7, and the write times out      the write's own mark
 *   the router writes it again                          the same mark, so it is a repeat
 *   the shop pushes order 7 again after its ack         the mark of another write, so it is delivered
 *
 * A record that the router reads has the latest reset or restore of its source as its mark:
 *
 *   order 7 is stored, and the source was never reset   no mark
 *   the source is reset in epoch 41, and sends order 7  mark 41, so it is delivered
 *   the router crashes, and order 7 comes again         mark 41, so it is a repeat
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

export function firstMarked(
  { tracker, ports: { offsets, random } }: FlowContext,
  batch: Pick<LaneBatch, "ownMark">,
  slots: Uint32Array,
): MarkedRecords {
  batch.ownMark ||= writeMarkMin + 2 * Math.floor(random() * 2 ** 32);
  // For a record that was in flight at a reset or a restore. Its resend can be in the same batch.
  const outdatedMark = batch.ownMark + 1;
  const restoredAt = offsets.restoredAt?.() ?? 0;
  const latest = new Map<string, number>();
  const known = new Map<PartitionWindow, boolean>();
  const isPresent = ({ account, partition, epoch }: PartitionWindow): boolean =>
    epoch === (offsets.committed(account.sourceId, partition)?.epoch ?? 0);
  const latestReset = (sourceId: string): number =>
    offsets.latestReset?.(sourceId) ?? 0;
  const markOf = (slot: number): number => {
    const window = tracker.windowOf(slot);
    if (window === undefined) return 0;
    const origin = tracker.batchOf(slot);
    if (origin.restoredAt !== restoredAt) return outdatedMark;
    if (!known.getOrInsertComputed(window, isPresent)) return outdatedMark;
    if (origin.hasSender) return batch.ownMark;
    return latest.getOrInsertComputed(window.account.sourceId, latestReset);
  };
  const mark = markOf(slots[0]!);
  let count = 1;
  while (count < slots.length && markOf(slots[count]!) === mark) count++;
  return { count, mark };
}
