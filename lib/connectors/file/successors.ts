/** Finds the new files that may continue an open file. Their content must still prove it. */
import { dependsOnPath, withoutPath } from "./file_identity.ts";
import type { FoundFile, Listing } from "./listing.ts";
import type { SourceFile } from "./open_binary_file.ts";

interface Files {
  readonly open: ReadonlyMap<string, SourceFile>;
  readonly matching: Listing["files"];
}

/** `byReal` has the matching files by their paths without links, and `fresh` the new ones. */
export function* successors(
  { open, matching }: Files,
  byReal: ReadonlyMap<string, FoundFile>,
  fresh: readonly FoundFile[],
): Generator<[SourceFile, FoundFile[]]> {
  if (fresh.length === 0) return;
  const byStamp = Map.groupBy(
    fresh.filter(({ id }) => dependsOnPath(id)),
    ({ id }) => withoutPath(id),
  );
  for (const [id, old] of open) {
    const renamed = !matching.has(id) && byStamp.get(withoutPath(id));
    const next = byReal.get(old.found.real);
    if (renamed) yield [old, renamed];
    else if (next && !open.has(next.id) && isReplaced(old)) yield [old, [next]];
  }
}

/** Programs such as rsync replace a file by a longer copy. */
function isReplaced({ handle, bookmark }: SourceFile): boolean {
  const { nlink, size } = handle.statSync();
  return nlink === 0 && size === bookmark.summed;
}
