/** Shows a flow the positions in the replicated state. */
import type { State } from "../../core/cluster/state/state.ts";
import type { OffsetPort } from "../../core/flow/ports.ts";

export function offsetPort(
  state: State,
  commit: OffsetPort["commit"],
): OffsetPort {
  return {
    committed: (...partition) => state.position(...partition),
    heldPartitions: () => state.partitionHolds.size,
    restoredAt: () => state.restoredAt,
    commit,
  };
}
