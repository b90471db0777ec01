/**
 * Fails for files that a rounded number of Windows cannot tell apart, because a guess would lose or repeat lines.
 *
 *   scan 1   app.log is open             number …300, created at 5000
 *            a rotation creates app.log  number …301, which Deno rounds to …300; NTFS passes the time on with the name
 *   scan 2   the open file and app.log have one identity, but two sizes: the read fails, and starts again
 *   scan 3   app.log and app.log.1 have one identity: each read fails and names both
 *   scan 4   app.log.1 is a copy or an archive by now: the source goes on as after `copytruncate`
 */
import { ifFound } from "./disk.ts";
import { dependsOnPath, hasIdentity, withoutPath } from "./file_identity.ts";
import type { FoundFile } from "./listing.ts";

/** Throws if two files that matter may be one file or two. */
export function requireDistinct(
  files: readonly FoundFile[],
  matters: (file: FoundFile) => boolean = () => true,
): void {
  const seen = new Map<string, FoundFile>();
  for (const file of files) {
    if (!dependsOnPath(file.id) || !matters(file)) continue;
    const { id, size, modifiedMs, hasHardLinks } = file;
    const requireFirst = (key: string, advice: string): void => {
      const first = seen.getOrInsert(key, file);
      if (first.real === file.real) return;
      const names = [first, file].map(({ path }) => JSON.stringify(path));
      throw new Error(
        `${
          names.join(" and ")
        } have the same rounded number and time of creation; ${advice}`,
      );
    };
    if (hasHardLinks) {
      requireFirst(
        `${withoutPath(id)} ${size} ${modifiedMs}`,
        "if they are hard links to one file, remove one, or else replace one with a copy",
      );
    }
    requireFirst(id, "replace the older file with a copy of it");
  }
}

/** Throws if another file has taken the name and the identity of an open file. */
export function requireSameFile(handle: Deno.FsFile, found?: FoundFile): void {
  if (!found || !dependsOnPath(found.id)) return;
  const before = stateOf(handle.statSync());
  const named = ifFound(() => Deno.lstatSync(found.real));
  if (!named || !hasIdentity(named, found.id)) return;
  // A write between the two looks proves nothing.
  if (stateOf(named) === before || stateOf(handle.statSync()) !== before) {
    return;
  }
  throw new Error(
    `${
      JSON.stringify(found.path)
    } was replaced by a file with the same rounded number and time of creation`,
  );
}

function stateOf({ size, mtime }: Deno.FileInfo): string {
  return `${size} ${mtime?.getTime()}`;
}
