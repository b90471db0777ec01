/** Finds dead letters and groups them by reason. Only a search for a text or a condition reads their records. */
import type {
  DeadLetterGroup,
  FoundDeadLetters,
  SearchDeadLettersRequest,
} from "../../../proto/messages/dead_letters.ts";
import { timestampOf } from "../../base/wire_time.ts";
import type { KvDeadLetters } from "./kv_dead_letters.ts";
import type { LetterFilter } from "./letter.ts";
import { type IndexedLetter, kindKey } from "./letter_index.ts";
import { type LetterMatch, letterMatch } from "./letter_match.ts";
import { portions, undamaged } from "./letter_reader.ts";

type Store = Pick<KvDeadLetters, "slices" | "read">;

interface Matches {
  readonly found: readonly IndexedLetter[];
  /** Why the test has failed, for each dead letter on which it has. */
  readonly failures: readonly string[];
}

/** Yields a message for each slice of the store, and at least one. */
export async function* findLetters(
  store: Store,
  filter: LetterFilter,
  { reason, text, where, after }: Omit<SearchDeadLettersRequest, "filter">,
  signal: AbortSignal,
): AsyncGenerator<FoundDeadLetters> {
  const match = text || where ? letterMatch(text, where) : undefined;
  for await (const slice of store.slices(filter, after)) {
    const some = slice.filter((each) => !reason || each.reason === reason);
    const { found, failures } = match
      ? await matches(store, some, match, signal)
      : { found: some, failures: [] };
    if (signal.aborted) return;
    const groups = Map.groupBy(found, (it) => kindKey(it.kind) + it.reason);
    yield {
      groups: Array.from(groups.values(), groupOf),
      where,
      untested: failures.length,
      untestedReason: failures[0] ?? "",
    };
  }
}

async function matches(
  store: Store,
  letters: readonly IndexedLetter[],
  match: LetterMatch,
  signal: AbortSignal,
): Promise<Matches> {
  const found = new Set<string>();
  const failures: string[] = [];
  for (const some of portions(letters)) {
    if (signal.aborted) break;
    for (const letter of undamaged(await store.read(some))) {
      const verdict = match(letter);
      if (verdict === true) found.add(letter.id);
      else if (verdict !== false) failures.push(verdict);
    }
  }
  return { found: letters.filter(({ id }) => found.has(id)), failures };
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
