/** The cursors of hosted sources, in the replicated state. */
import {
  checkpointOf,
  cursorIn,
  cursorKey,
  type CursorStore,
} from "../../connector/cursor/cursor_store.ts";
import { cursorTimeoutMs } from "../../connector/limits.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";

export function replicatedCursors(replicated: ReplicatedState): CursorStore {
  const current = () =>
    replicated.upToDate(AbortSignal.timeout(cursorTimeoutMs));
  return {
    load: async (sourceId, partition) =>
      cursorIn(
        (await current()).checkpoints.get(cursorKey(sourceId, partition)),
      ),
    epoch: async (sourceId, partition) =>
      (await current()).position(sourceId, partition)?.epoch ?? 0,
    save: async (sourceId, partition, saved) => {
      await replicated.change(
        `save the cursor of source "${sourceId}"`,
        { saveCheckpoint: checkpointOf(sourceId, partition, saved) },
        AbortSignal.timeout(cursorTimeoutMs),
      );
    },
  };
}
