/** The cursors of hosted sources, in the replicated state. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { withTimeout } from "../../../base/pause.ts";
import { placesOf, wordsOf } from "../../../connectors/connectors.ts";
import {
  checkpointOf,
  type CursorStore,
} from "../../../sdk/cursors/cursor_store.ts";
import { cursorTimeoutMs } from "../../../sdk/cursors/limits.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { cursorSources } from "../../../pipelines/plan/checks/cursor_checks.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import {
  cursorPartitions,
  presentCursor,
  storedCursor,
} from "./start_cursors.ts";
import { rewindRequests, withRewinds } from "./rewind_requests.ts";
import { openLegs, sinksOf } from "../../../sdk/cursors/rewind.ts";
import { shownIds } from "../../../pipelines/plan/shown_ids.ts";
import {
  readerSuffix,
  sourceIdsOf,
  writerSuffix,
} from "../../../core/topology/buffer_stages.ts";
import type { StageName } from "../../../connectors/shared/contract/contract.ts";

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
    rewound: (sourceId, partition, saved) => {
      const requests = rewindRequests(replicated.state, sourceId);
      return Promise.resolve(withRewinds(saved, requests, partition, true));
    },
    epoch: async (sourceId, partition) =>
      (await current()).position(sourceId, partition)?.epoch ?? 0,
    restoredAt: () => Promise.resolve(replicated.state.restoredAt),
    save: async (sourceId, partition, saved) => {
      if (replicated.state.isRestoring) {
        throw new ConveyorError(
          Code.Unavailable,
          `Cannot save the cursor of source "${sourceId}" during a restore`,
        );
      }
      await withTimeout(
        replicated.timeoutMs(cursorTimeoutMs),
        (signal) =>
          replicated.change(
            `save the cursor of source "${sourceId}"`,
            { saveCheckpoint: checkpointOf(sourceId, partition, saved, true) },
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

/** For the writer of a buffer with `keep`: the cursors of its reader, by partition. A missing one is empty. */
export async function keptCursors(
  { reading: { buffer } }: Plan,
  { pipelineId, stageId }: StageName,
  cursors: CursorStore,
): Promise<readonly string[] | undefined> {
  if (!buffer?.keep || !stageId.endsWith(writerSuffix)) return undefined;
  const readerId = stageId.slice(0, -writerSuffix.length) + readerSuffix;
  const sourceId = hostedName(pipelineId, readerId);
  const all = await Promise.all(Array.from(
    { length: buffer.partitions },
    (_, partition) => cursors.load(sourceId, partition),
  ));
  return all.map((saved) => saved?.cursor ?? "");
}

/** True if a partition of the source goes on from a cursor. */
export function hasCursor(
  state: Pick<State, "checkpoints" | "position">,
  sourceId: string,
): boolean {
  return cursorPartitions(state, sourceId)
    .some((partition) => presentCursor(state, sourceId, partition));
}

/** Where each partition of a source resumes, in words. A partition that was reset to its beginning has none. */
export function cursorsInWords(
  state: Pick<State, "checkpoints" | "position" | "pipelines">,
  sourceId: string,
): Map<number, string> {
  const found = new Map<number, string>();
  const ids = shownIds(state.pipelines, sourceId.replace(/\/[^/]*$/, ""));
  for (const partition of cursorPartitions(state, sourceId)) {
    const saved = presentCursor(state, sourceId, partition);
    const words = saved && wordsOf(saved.cursor);
    if (!words) continue;
    const sinks = sinksOf(openLegs(saved, placesOf))?.map(ids.stage);
    const only = sinks?.length ? `, only for ${sinks.join(", ")} so far` : "";
    found.set(partition, words + only);
  }
  return found;
}

/** The ids of the sinks that a reset has named, and that have not got all settled records yet. */
export function rewoundSinks(
  state: Pick<State, "checkpoints" | "position">,
  { config, running }: Plan,
): readonly string[] {
  return [...sourceIdsOf(running.config)].flatMap((stageId) => {
    const sourceId = hostedName(config.id, stageId);
    return cursorPartitions(state, sourceId)
      .flatMap((partition) => presentCursor(state, sourceId, partition) ?? [])
      .flatMap((saved) => openLegs(saved, placesOf))
      .flatMap(({ sinks = [] }) => sinks);
  });
}
