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

/** The mark for a write of the records in these slots. 0 if there is none. */
export function resetMarkOf(
  { tracker, ports: { offsets, random } }: FlowContext,
  slots: Uint32Array,
): number {
  const sources = new Set<string>();
  let last: PartitionWindow | undefined;
  for (let n = 0; n < slots.length; n++) {
    const window = tracker.windowOf(slots[n]!);
    if (window === undefined || window === last) continue;
    last = window;
    const { account: { sourceId }, partition, epoch } = window;
    // This record was in flight at a reset. The source will send it again, so no later write may have this mark.
    if (epoch !== (offsets.committed(sourceId, partition)?.epoch ?? 0)) {
      return 2 ** 32 + Math.floor(random() * 2 ** 32);
    }
    sources.add(sourceId);
  }
  return sources.values().reduce(
    (mark, sourceId) => Math.max(mark, offsets.latestReset?.(sourceId) ?? 0),
    0,
  );
}
