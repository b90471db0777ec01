// Pure: no I/O, no clock, no randomness.
/**
 * A buffer drops a repeat only if it has the same mark as the first record. So it delivers what a source sends again
 * after a reset or a restore.
 *
 *   order 7 is stored, and the source was never reset   no mark
 *   the source is reset in epoch 41, and sends order 7  mark 41, so it is delivered
 *   the router crashes, and order 7 comes again         mark 41, so it is a repeat
 */
import type { PartitionWindow } from "../acks/partition_window.ts";
import type { FlowContext } from "../flow_context.ts";

/** The first records that share a mark. A write ends after them, because a retry must get the mark of its first attempt. */
export interface MarkedRecords {
  readonly count: number;
  /** 0 if there is none. */
  readonly mark: number;
}

/** For a record that was in flight at a reset or a restore. The source will send it again, so no later write may have its mark. */
const ownMark = -1;

export function firstMarked(
  { tracker, ports: { offsets, random } }: FlowContext,
  slots: Uint32Array,
): MarkedRecords {
  const restoredAt = offsets.restoredAt?.() ?? 0;
  const latest = new Map<string, number>();
  const known = new Map<PartitionWindow, number>();
  const markOfWindow = (window: PartitionWindow): number => {
    const { account: { sourceId }, partition, epoch } = window;
    return epoch === (offsets.committed(sourceId, partition)?.epoch ?? 0)
      ? latest.getOrInsertComputed(sourceId, latestReset)
      : ownMark;
  };
  const latestReset = (sourceId: string) =>
    offsets.latestReset?.(sourceId) ?? 0;
  const markOf = (slot: number): number => {
    const window = tracker.windowOf(slot);
    if (window === undefined) return 0;
    if (tracker.restoredAtOf(slot) !== restoredAt) return ownMark;
    return known.getOrInsertComputed(window, markOfWindow);
  };
  const mark = markOf(slots[0]!);
  let count = 1;
  while (count < slots.length && markOf(slots[count]!) === mark) count++;
  return {
    count,
    mark: mark === ownMark ? 2 ** 32 + Math.floor(random() * 2 ** 32) : mark,
  };
}
