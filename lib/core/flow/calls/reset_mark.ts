// Pure: no I/O, no clock, no randomness.
/**
 * A buffer drops a repeat only if it has the same mark as the first record. So it delivers what a source sends again
 * after a reset or a restore.
 *
 *   order 7 is stored, and the source was never reset   no mark
 *   the source is reset in epoch 41, and sends order 7  mark 41, so it is delivered
 *   the router crashes, and order 7 comes again         mark 41, so it is a repeat
 */
import type { Random } from "../../../base/random.ts";
import type { PartitionWindow } from "../acks/partition_window.ts";
import type { FlowContext } from "../flow_context.ts";

/** The mark for a write of the records in these slots. 0 if there is none. */
export function resetMarkOf(
  { tracker, ports: { offsets, random } }: FlowContext,
  slots: Uint32Array,
): number {
  const restoredAt = offsets.restoredAt?.() ?? 0;
  const windows = new Set<PartitionWindow>();
  for (let n = 0; n < slots.length; n++) {
    const window = tracker.windowOf(slots[n]!);
    if (window === undefined) continue;
    if (tracker.restoredAtOf(slots[n]!) !== restoredAt) return ownMark(random);
    windows.add(window);
  }
  const sources = new Set<string>();
  for (const { account: { sourceId }, partition, epoch } of windows) {
    if (epoch !== (offsets.committed(sourceId, partition)?.epoch ?? 0)) {
      return ownMark(random);
    }
    sources.add(sourceId);
  }
  return sources.values().reduce(
    (mark, sourceId) => Math.max(mark, offsets.latestReset?.(sourceId) ?? 0),
    0,
  );
}

/** For a record that was in flight at a reset or a restore. The source will send it again, so no later write may have this mark. */
function ownMark(random: Random): number {
  return 2 ** 32 + Math.floor(random() * 2 ** 32);
}
