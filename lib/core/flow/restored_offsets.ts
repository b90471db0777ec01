// Pure: no I/O, no clock, no randomness.
/**
 * A restore brings old epochs back, but a flow must see it as a reset of each partition. So the flow gets
 * the number of the latest restore as the lowest epoch:
 *
 *   a backup has offset 2 in epoch 0, and records 6 and 7 wait for a sink
 *   restore 41   the flow sees epoch 41, so it takes 3 to 7 as new records
 *   7 settles    its commit has epoch 0, and is left out
 *   3 settles    its commit has epoch 41, and is stored with epoch 0
 */
import { Code, ConveyorError } from "../../base/errors.ts";
import { freshPartitionMin } from "../limits.ts";
import type { OffsetPort, PartitionCommit } from "./ports.ts";

/** `stored` has the epochs of the cluster. */
export function restoredOffsets(stored: Required<OffsetPort>): OffsetPort {
  // The partitions of fresh events have no offsets.
  const lowestEpoch = (partition: number): number =>
    partition < freshPartitionMin ? stored.restoredAt() : 0;
  const asStored = (position: PartitionCommit): PartitionCommit[] => {
    const { sourceId, partition, epoch } = position;
    const lowest = lowestEpoch(partition);
    if (epoch !== lowest) return epoch > lowest ? [position] : [];
    const own = stored.committed(sourceId, partition)?.epoch ?? 0;
    return [{ ...position, epoch: Math.min(own, epoch) }];
  };
  return {
    committed: (sourceId, partition) => {
      const position = stored.committed(sourceId, partition);
      const epoch = lowestEpoch(partition);
      if ((position?.epoch ?? 0) >= epoch) return position;
      return { offset: position?.offset, hold: position?.hold, epoch };
    },
    heldPartitions: () => stored.heldPartitions(),
    restoredAt: () => stored.restoredAt(),
    commit: (positions) =>
      stored.commit(
        stored.restoredAt() === 0 ? positions : positions.flatMap(asStored),
      ),
  };
}

/** The refusal of a commit that could land behind a restore. */
export function duringRestore(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "Cannot commit offsets during a restore",
  );
}
