/** Offsets and holds of the state, as the maps that CheckpointService answers with. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  OffsetHold,
  PartitionOffsets,
} from "../../../../proto/messages/checkpoint.ts";
import type { PartitionOffset } from "../../../core/cluster/state/offset_tables.ts";
import type { State } from "../../../core/cluster/state/state.ts";

/** The holds and epochs of a source by partition, for one partition or all. */
export function holdsIn(
  { partitionHolds }: Pick<State, "partitionHolds">,
  sourceId: string,
  partition: number | undefined,
): { holds: Record<number, OffsetHold>; epochs: Record<number, bigint> } {
  const holds: Record<number, OffsetHold> = {};
  const epochs: Record<number, bigint> = {};
  for (
    const { partition: each, hold, epoch } of partitionHolds.list(sourceId)
  ) {
    if (partition !== undefined && each !== partition) continue;
    if (hold) holds[each] = hold;
    if (epoch > 0) epochs[each] = BigInt(epoch);
  }
  return { holds, epochs };
}

/** Committed offsets by source. Sources without any are left out. */
export function bySource(
  sources: Iterable<readonly [string, readonly PartitionOffset[]]>,
): Record<string, MessageInit<PartitionOffsets>> {
  const found: Record<string, MessageInit<PartitionOffsets>> = {};
  for (const [sourceId, rows] of sources) {
    if (rows.length === 0) continue;
    const offsets: Record<number, bigint> = {};
    for (const { partition, offset } of rows) offsets[partition] = offset;
    found[sourceId] = { offsets };
  }
  return found;
}
