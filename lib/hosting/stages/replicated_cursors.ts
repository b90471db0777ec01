/** The cursors of hosted sources, in the replicated state. */
import { withTimeout } from "../../base/pause.ts";
import { wordsOf } from "../../builtin/connectors.ts";
import {
  checkpointOf,
  cursorIn,
  cursorKey,
  type CursorStore,
} from "../../connector/cursor/cursor_store.ts";
import { cursorTimeoutMs } from "../../connector/limits.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import { hostedName } from "../../metadata/state/pipeline_outline.ts";
import type { State } from "../../metadata/state/state.ts";
import { cursorSources } from "../../plan/cursor_checks.ts";
import type { Plan } from "../../plan/plan.ts";

export function replicatedCursors(replicated: ReplicatedState): CursorStore {
  const current = () =>
    withTimeout(cursorTimeoutMs, (signal) => replicated.upToDate(signal));
  return {
    load: async (sourceId, partition) =>
      cursorIn(
        (await current()).checkpoints.get(cursorKey(sourceId, partition)),
      ),
    epoch: async (sourceId, partition) =>
      (await current()).position(sourceId, partition)?.epoch ?? 0,
    save: async (sourceId, partition, saved) => {
      await withTimeout(cursorTimeoutMs, (signal) =>
        replicated.change(
          `save the cursor of source "${sourceId}"`,
          { saveCheckpoint: checkpointOf(sourceId, partition, saved) },
          signal,
        ));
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

/** Where each partition of a source resumes, in words. A partition that was reset has none. */
export function cursorsInWords(
  state: Pick<State, "checkpoints" | "position">,
  sourceId: string,
): Map<number, string> {
  const later = state.checkpoints.under(`${sourceId}/`)
    .map(({ serviceId }) => parseInt(serviceId.slice(sourceId.length + 1)));
  const found = new Map<number, string>();
  for (const partition of [0, ...later.filter((each) => each > 0)]) {
    const saved = cursorIn(
      state.checkpoints.get(cursorKey(sourceId, partition)),
    );
    const { epoch = 0 } = state.position(sourceId, partition) ?? {};
    const words = saved?.epoch === epoch && wordsOf(saved.cursor ?? "");
    if (words) found.set(partition, words);
  }
  return found;
}
