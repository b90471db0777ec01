// Pure: no I/O, no clock, no randomness.
/** Finds the partitions of a batch, so that their checks need not run for each record. */
import type { RecordIds } from "../../../../proto/record_ids.ts";

/**
 * The place of the first record of each partition, in order. For the partitions 0, 1, 0, 1, 2 these are 0, 1 and 4.
 * A partition can be listed again if another source came between, or if its number is above 31.
 */
export function partitionStarts(
  { count, sourceIds, partitions }: Pick<
    RecordIds,
    "count" | "sourceIds" | "partitions"
  >,
): readonly number[] {
  const places: number[] = [];
  let sourceId = sourceIds[0];
  // One bit for each listed partition of this source.
  let listed = 0;
  for (let place = 0; place < count; place++) {
    const partition = partitions[place]!;
    if (sourceIds[place] !== sourceId) {
      sourceId = sourceIds[place];
      listed = 0;
    } else if (partition < 32) {
      if (listed & 1 << partition) continue;
    } else if (place > 0 && partition === partitions[place - 1]) continue;
    if (partition < 32) listed |= 1 << partition;
    places.push(place);
  }
  return places;
}

/** True if a record is in another partition. */
export function leavesPartition(
  { partitions, count }: RecordIds,
  partition: number | undefined,
): boolean {
  return partitions.subarray(0, count).some((each) => each !== partition);
}
