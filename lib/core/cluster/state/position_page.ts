/** Reads the positions of a source page by page, as a source can have millions of partitions. */
import type { PartitionOffset } from "./offset_tables.ts";
import type { PartitionHold } from "./partition_holds.ts";
import type { PartitionRange } from "./partition_table.ts";
import type { State } from "./state.ts";

/** The offset, the hold and the epoch of a partition are always on the same page. */
export interface PositionPage {
  readonly offsets: readonly PartitionOffset[];
  readonly holds: readonly (PartitionHold & { readonly partition: number })[];
  /** The first partition of the next page. Undefined on the last page. */
  readonly next: number | undefined;
}

/** At most `count` offsets and `count` holds. */
export function positionPage(
  state: Pick<State, "offsets" | "partitionHolds">,
  sourceId: string,
  { first, count }: PartitionRange,
): PositionPage {
  const range = { first, count: count + 1 };
  const offsets = state.offsets.list(sourceId, range);
  const holds = state.partitionHolds.list(sourceId, range);
  const next = Math.min(
    offsets[count]?.partition ?? Infinity,
    holds[count]?.partition ?? Infinity,
  );
  return {
    offsets: offsets.filter(({ partition }) => partition < next),
    holds: holds.filter(({ partition }) => partition < next),
    next: next === Infinity ? undefined : next,
  };
}

/** The highest possible sequence number: nothing follows it. */
const sequenceMax = 2n ** 64n - 1n;

/** The sequence number at which a source resumes. */
export function sequenceAfter(offset: bigint): bigint {
  return offset < sequenceMax ? offset + 1n : sequenceMax;
}
