/** Turns the answers of a search into filters of ids, so that an action takes only the dead letters that were found. */
import { letterIdsMax } from "../lib/core/limits.ts";
import type { DeadLetterGroup } from "../proto/messages/dead_letters.ts";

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
