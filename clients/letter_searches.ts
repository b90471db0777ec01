/**
 * Turns a search into filters of ids. Each action then names its dead letters, so a router that does not know a part
 * of the search cannot take more than was chosen.
 */
import { Code, ConveyorError } from "../lib/base/errors.ts";
import { letterIdsMax } from "../lib/records/limits.ts";
import type {
  DeadLetterGroup,
  FoundDeadLetters,
} from "../proto/messages/dead_letters.ts";

/** What a search asks of the contents of dead letters. */
export interface ContentQuery {
  readonly text?: string | undefined;
  readonly where?: string | undefined;
}

/** Passes on the answers of a search. Throws if their router has ignored a part of the query. */
export async function* exactAnswers(
  { text = "", where = "" }: ContentQuery,
  answers: AsyncIterable<FoundDeadLetters>,
): AsyncGenerator<FoundDeadLetters> {
  if (text === "" && where === "") return yield* answers;
  let isExact = false;
  for await (const found of answers) {
    isExact = found.where === where;
    if (!isExact) break;
    yield found;
  }
  if (isExact) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    "Cannot search dead letters: their router, or the called one, cannot search records in its version. Upgrade it, or select by ids",
  );
}

/** The ids in these groups, ascending. */
export function idsIn(
  { groups }: { readonly groups: readonly DeadLetterGroup[] },
): string[] {
  return groups.flatMap(({ deadLetterIds }) => deadLetterIds).sort();
}

/** Parts that each fit into a filter. An empty list has none, because a filter without ids selects all. */
export function* idParts(ids: readonly string[]): Generator<string[]> {
  for (let at = 0; at < ids.length; at += letterIdsMax) {
    yield ids.slice(at, at + letterIdsMax);
  }
}
