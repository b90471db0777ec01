/**
 * Shows a flow the positions in the replicated state. A restore brings old epochs back, but a flow must see it as a
 * reset of each partition. So the flow gets the number of the latest restore as the lowest epoch:
 *
 *   a backup has offset 2 in epoch 0, and records 6 and 7 wait for a sink
 *   restore 41   the flow sees epoch 41, so it takes 3 to 7 as new records
 *   7 settles    its commit has epoch 0, and is left out
 *   3 settles    its commit has epoch 41, and is stored with epoch 0
 */
import { Code, ConveyorError } from "../../base/errors.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { OffsetPort, PartitionCommit } from "../../core/flow/ports.ts";
import { freshPartitionMin } from "../../core/limits.ts";

export function offsetPort(
  state: State,
  commit: OffsetPort["commit"],
): OffsetPort {
  // The partitions of fresh events have no offsets.
  const lowestEpoch = (partition: number): number =>
    partition < freshPartitionMin ? state.restoredAt : 0;
  const asStored = (position: PartitionCommit): PartitionCommit[] => {
    const { sourceId, partition, epoch } = position;
    const lowest = lowestEpoch(partition);
    if (epoch !== lowest) return epoch > lowest ? [position] : [];
    const stored = state.position(sourceId, partition)?.epoch ?? 0;
    return [{ ...position, epoch: Math.min(stored, epoch) }];
  };
  return {
    committed: (sourceId, partition) => {
      const position = state.position(sourceId, partition);
      const epoch = lowestEpoch(partition);
      if ((position?.epoch ?? 0) >= epoch) return position;
      return { offset: position?.offset, hold: position?.hold, epoch };
    },
    heldPartitions: () => state.partitionHolds.size,
    restoredAt: () => state.restoredAt,
    commit: (positions) => {
      if (state.isRestoring) return Promise.reject(duringRestore());
      if (state.restoredAt === 0) return commit(positions);
      return commit(positions.flatMap(asStored));
    },
  };
}

/** The commit could land behind the restore. */
function duringRestore(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "Cannot commit offsets during a restore",
  );
}
