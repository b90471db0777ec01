/** The cursors of hosted sources, in the replicated state. */
import { withTimeout } from "../../base/pause.ts";
import { wordsOf } from "../../builtin/connectors.ts";
import {
  checkpointOf,
  type CursorStore,
} from "../../connector/cursor/cursor_store.ts";
import { cursorTimeoutMs } from "../../connector/limits.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import { hostedName } from "../../metadata/state/pipeline_outline.ts";
import type { State } from "../../metadata/state/state.ts";
import { cursorSources } from "../../plan/cursor_checks.ts";
import type { Plan } from "../../plan/plan.ts";
import { cursorPartitions, storedCursor } from "./start_cursors.ts";

export function replicatedCursors(replicated: ReplicatedState): CursorStore {
  // The cursors of one message share a read. It starts after their questions, so it sees all earlier saves.
  let next: Promise<State> | undefined;
  const read = (): Promise<State> => {
    next = undefined;
    return withTimeout(
      replicated.timeoutMs(cursorTimeoutMs),
      (signal) => replicated.upToDate(signal),
    );
  };
  const current = () => next ??= Promise.resolve().then(read);
  return {
    load: async (sourceId, partition) =>
      storedCursor(await current(), sourceId, partition),
    epoch: async (sourceId, partition) =>
      (await current()).position(sourceId, partition)?.epoch ?? 0,
    save: async (sourceId, partition, saved) => {
      await withTimeout(
        replicated.timeoutMs(cursorTimeoutMs),
        (signal) =>
          replicated.change(
            `save the cursor of source "${sourceId}"`,
            { saveCheckpoint: checkpointOf(sourceId, partition, saved) },
            signal,
          ),
      );
    },
  };
}

/** The ids of the `cursorSources` that have a cursor, and were not reset since. */
export async function resumedSources(
  plan: Plan,
  cursors: CursorStore,
): Promise<ReadonlySet<string>> {
  const ids = new Set<string>();
  for (const { id } of cursorSources(plan)) {
    const sourceId = hostedName(plan.config.id, id);
    const saved = await cursors.load(sourceId, 0);
    if (saved?.cursor && saved.epoch === await cursors.epoch(sourceId, 0)) {
      ids.add(id);
    }
  }
  return ids;
}

/** True if a partition of the source goes on from a cursor. */
export function hasCursor(
  state: Pick<State, "checkpoints" | "position">,
  sourceId: string,
): boolean {
  return cursorPartitions(state, sourceId).some((partition) => {
    const saved = storedCursor(state, sourceId, partition);
    const { epoch = 0 } = state.position(sourceId, partition) ?? {};
    return saved?.epoch === epoch && saved.cursor;
  });
}

/** Where each partition of a source resumes, in words. A partition that was reset to its beginning has none. */
export function cursorsInWords(
  state: Pick<State, "checkpoints" | "position">,
  sourceId: string,
): Map<number, string> {
  const found = new Map<number, string>();
  for (const partition of cursorPartitions(state, sourceId)) {
    const saved = storedCursor(state, sourceId, partition);
    const { epoch = 0 } = state.position(sourceId, partition) ?? {};
    const words = saved?.epoch === epoch && wordsOf(saved.cursor ?? "");
    if (words) found.set(partition, words);
  }
  return found;
}
