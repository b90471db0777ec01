/** Finds dead letters and groups them by reason. Only a search for a text reads their records. */
import type { DeadLetterGroup } from "../../../proto/messages/dead_letters.ts";
import { timestampOf } from "../../base/wire_time.ts";
import type { KvDeadLetters } from "./kv_dead_letters.ts";
import type { LetterFilter } from "./letter.ts";
import { type IndexedLetter, kindKey } from "./letter_index.ts";

export interface LetterQuery {
  readonly filter: LetterFilter;
  /** An empty reason or text matches all. */
  readonly reason: string;
  readonly text: string;
}

type Store = Pick<KvDeadLetters, "slices" | "list">;

/** Yields the groups of each slice of the store. */
export async function* letterGroups(
  store: Store,
  { filter, reason, text }: LetterQuery,
  signal: AbortSignal,
): AsyncGenerator<DeadLetterGroup[]> {
  for await (const slice of store.slices(filter)) {
    const some = slice.filter((each) => !reason || each.reason === reason);
    const found = text ? await withText(store, some, text, signal) : some;
    if (signal.aborted) return;
    if (found.length === 0) continue;
    yield Array.from(
      Map.groupBy(found, ({ kind, reason }) => kindKey(kind) + reason).values(),
      groupOf,
    );
  }
}

async function withText(
  store: Store,
  letters: readonly IndexedLetter[],
  text: string,
  signal: AbortSignal,
): Promise<readonly IndexedLetter[]> {
  const sought = new RegExp(RegExp.escape(text), "iu");
  const decoder = new TextDecoder(), found = new Set<string>();
  const ids = letters.map(({ id }) => id);
  for await (const { id, errorMessage, record } of store.list({ ids })) {
    if (signal.aborted) break;
    // A serialized record has its payload, key and metadata unchanged.
    if (
      sought.test(id) || sought.test(errorMessage) ||
      sought.test(decoder.decode(record))
    ) found.add(id);
  }
  return letters.filter(({ id }) => found.has(id));
}

function groupOf(letters: readonly IndexedLetter[]): DeadLetterGroup {
  const { kind: { pipelineId, stageId, errorCode }, reason } = letters[0]!;
  const lastMs = Math.max(...letters.map((each) => each.lastFailureMs));
  return {
    pipelineId,
    stageId,
    errorCode,
    reason,
    lastFailure: timestampOf(lastMs),
    deadLetterIds: letters.map(({ id }) => id),
  };
}
