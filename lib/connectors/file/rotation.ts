/** Finds where a rotation or a copy has put the content of bookmarks. */
import { basename, dirname, join } from "node:path";
import { compressionOfName } from "../shared/formats/format.ts";
import { bookmarkInCopy } from "./file_copy.ts";
import type { Bookmark } from "./file_cursor.ts";
import { type FoundFile, inTurns, type Listing } from "./listing.ts";
import type { SourceFile } from "./open_binary_file.ts";
import { type PathOptions, PathPattern, stemOf } from "./path_pattern.ts";

/** Comparisons of lost files with new files in one scan. Then the rest count as lost and as new. */
const fileComparisonsMax = 50_000;
/** The newest archives, and the first ones after its time, that are compared with a file that is gone. Others are not. */
export const rotatedArchivesMax = 16;

/** The oldest file first. Quick rotations can share a time, and then the higher number is the older file. */
export function inRotationOrder(a: FoundFile, b: FoundFile): number {
  const numberOf = ({ real }: FoundFile): number =>
    parseInt(real.slice(stemOf(real).length + 1)) || 0;
  return a.modifiedMs - b.modifiedMs || numberOf(b) - numberOf(a);
}

/** Returns a test whether the source follows the file with this path, or a link to it. */
export function stemTest(
  options: PathOptions,
  { targets, folders }: Listing,
): (stem: string) => boolean {
  const pattern = new PathPattern(options);
  const stems = new Set(targets.map(stemOf));
  const written = new Map(folders.map(({ real, path }) => [real, path]));
  return (stem) => {
    const name = basename(stem), folder = dirname(stem);
    return stems.has(stem) || pattern.matchesFile(name) &&
        !pattern.excludes(join(written.get(folder) ?? folder, name), false);
  };
}

export interface Copy {
  readonly file: FoundFile;
  readonly bookmark: Bookmark;
}

/** Returns the copies by the identities of the lost files. Both lists begin with the oldest file. */
export async function findCopies(
  lost: readonly Bookmark[],
  candidates: readonly FoundFile[],
  open: (file: FoundFile) => Deno.FsFile | undefined,
  partitionOf: (file: FoundFile) => number,
): Promise<Map<string, Copy>> {
  const copies = new Map<string, Copy>();
  const left = new Set(candidates);
  const bySize = Map.groupBy(candidates, ({ size }) => size);
  const archives = candidates.filter(({ path }) => compressionOfName(path))
    .sort(inRotationOrder);
  function* likelyCopies(
    { byte, summed, modifiedMs }: Bookmark,
  ): Generator<FoundFile> {
    const size = Math.max(byte, summed);
    yield* bySize.get(size) ?? [];
    // The position in a compressed or binary file counts no bytes of the disk.
    if (summed < size) yield* bySize.get(summed) ?? [];
    for (const file of left) {
      if (file.size > size && !compressionOfName(file.path)) yield file;
    }
    // Each comparison unpacks an archive, so only some are tried.
    yield* new Set([
      ...archives.slice(-rotatedArchivesMax).reverse(),
      ...archives.values().filter((file) =>
        left.has(file) && file.modifiedMs >= modifiedMs
      )
        .take(rotatedArchivesMax),
    ]);
  }
  let comparisons = 0;
  for await (const each of inTurns(lost.filter(({ byte }) => byte > 0))) {
    for await (const file of inTurns(likelyCopies(each))) {
      if (!left.has(file)) continue;
      if (each.partition && each.partition !== partitionOf(file)) continue;
      if (++comparisons > fileComparisonsMax) return copies;
      using opened = open(file);
      const bookmark = opened && await bookmarkInCopy(opened, file.id, each);
      if (bookmark === undefined) continue;
      left.delete(file);
      copies.set(each.id, { file, bookmark });
      break;
    }
  }
  return copies;
}

/** A bookmark, and the file that has its content or had it last. */
export interface Trace {
  readonly bookmark: Bookmark;
  readonly file: FoundFile | undefined;
  /** True if the file still has the content. */
  readonly isIntact: boolean;
}

export function traceOf(
  { bookmark, found }: SourceFile,
  isIntact: boolean,
  places: Listing["files"],
): Trace {
  return { bookmark, file: places.get(bookmark.id) ?? found, isIntact };
}

/** The rotated files that were written after the source last saw their log. The oldest comes first. */
export function missedRotations(
  traces: readonly Trace[],
  candidates: readonly FoundFile[],
  isFollowed: (stem: string) => boolean,
): FoundFile[] {
  const seenMs = new Map<string | undefined, number>();
  for (const { bookmark: { byte, modifiedMs }, file, isIntact } of traces) {
    if (modifiedMs === 0) continue;
    const stem = file && stemOf(file.real);
    const isUnrotated = isIntact && byte > 0 && stem === file?.real;
    const ms = isUnrotated ? Infinity : modifiedMs;
    seenMs.set(stem, Math.max(ms, seenMs.get(stem) ?? 0));
  }
  return candidates.filter(({ real, modifiedMs }) => {
    const stem = stemOf(real);
    return stem !== real && isFollowed(stem) &&
      modifiedMs >= (seenMs.get(stem) ?? seenMs.get(undefined) ?? Infinity);
  }).sort(inRotationOrder);
}

/**
 * The rotated files of the logs in folders that are new to the source. A pod can start, and its log can
 * be rotated, while the router is down.
 */
export function rotationsInNewFolders(
  options: PathOptions,
  traces: readonly Trace[],
  candidates: readonly FoundFile[],
  fresh: readonly FoundFile[],
): FoundFile[] {
  if (!new PathPattern(options).hasSubfolders) return [];
  const known = new Set(traces.map(({ file }) => file && dirname(file.real)));
  const logs = new Set(fresh.map(({ real }) => real));
  const seenMs = Math.max(0, ...traces.map((each) => each.bookmark.modifiedMs));
  return candidates.filter(({ real, modifiedMs }) =>
    stemOf(real) !== real && logs.has(stemOf(real)) &&
    !known.has(dirname(real)) && modifiedMs >= seenMs
  );
}
