/** Shows a flow the positions in the replicated state. */
import type { State } from "../../core/cluster/state/state.ts";
import type { OffsetPort } from "../../core/flow/ports.ts";
import {
  duringRestore,
  restoredOffsets,
} from "../../core/flow/restored_offsets.ts";

export function offsetPort(
  state: State,
  commit: OffsetPort["commit"],
): OffsetPort {
  return restoredOffsets({
    committed: (...partition) => state.position(...partition),
    heldPartitions: () => state.partitionHolds.size,
    restoredAt: () => state.restoredAt,
    commit: (positions) =>
      state.isRestoring ? Promise.reject(duringRestore()) : commit(positions),
  });
}
