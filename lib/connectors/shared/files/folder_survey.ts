/** Lists the Parquet files of a sink, and reads their footers. */
import { Code, hasCode, messageOf } from "../../../base/errors.ts";
import { DamagedFile } from "../formats/format.ts";
import { factsOf, type FileFacts } from "../formats/parquet/file_facts.ts";
import {
  FileChanged,
  type FolderStore,
  type StoredFile,
} from "./folder_store.ts";
import { isFolderOf, type Partition } from "./partitions.ts";

/** A page of a listing that has none of the sink's files counts as this many of them. */
const filesPerEmptyPage = 100;
/** Files whose footers a sink reads at its start. It reads the others only if these differ. */
const sampledFilesMax = 32;
/** Footers that are read at the same time. */
const footersAtOnce = 8;

export interface Listing {
  /** The newest file is first. */
  readonly files: readonly StoredFile[];
  /** False if the folder has more files, or if the sink may not list it. */
  readonly isWhole: boolean;
  /** Why the sink may not list it. */
  readonly refusal: string | undefined;
}

export type KnownFile = StoredFile & FileFacts;

/** The files of other partitions belong to another table. */
export async function listFolder(
  store: FolderStore,
  partitions: readonly Partition[],
  filesMax: number,
  signal: AbortSignal,
): Promise<Listing> {
  const files: StoredFile[] = [];
  let isWhole = true, emptyPages = 0, refusal: string | undefined;
  try {
    for await (const some of store.list(partitions.length, signal)) {
      for (const file of some) {
        const { folders } = file;
        if (partitions.every((each, n) => isFolderOf(each, folders[n]!))) {
          files.push(file);
        }
      }
      if (some.length === 0) emptyPages++;
      isWhole = files.length <= filesMax &&
        emptyPages <= filesMax / filesPerEmptyPage;
      if (!isWhole) break;
    }
  } catch (error) {
    if (!hasCode(error, Code.PermissionDenied)) throw error;
    [isWhole, refusal] = [false, messageOf(error)];
  }
  files.sort((a, b) =>
    b.modifiedMs - a.modifiedMs || (a.path < b.path ? 1 : -1)
  );
  return { files, isWhole, refusal };
}

/** The newest and the oldest files. A rewritten file is new, so the oldest show an unfinished rewrite. */
export function sampleOf({ files }: Listing): readonly StoredFile[] {
  const half = sampledFilesMax / 2;
  return files.filter((_, n) => n < half || n >= files.length - half);
}

/** Leaves out the files that are gone or unreadable. */
export async function* withFacts(
  store: FolderStore,
  files: readonly StoredFile[],
  signal: AbortSignal,
): AsyncGenerator<KnownFile> {
  const known = async (file: StoredFile): Promise<KnownFile[]> => {
    try {
      using input = store.open(file, signal);
      return [{ ...file, ...await factsOf(input) }];
    } catch (error) {
      const isSkipped = error instanceof FileChanged ||
        error instanceof DamagedFile || hasCode(error, Code.PermissionDenied);
      if (isSkipped) return [];
      throw error;
    }
  };
  for (let n = 0; n < files.length; n += footersAtOnce) {
    signal.throwIfAborted();
    const some = files.slice(n, n + footersAtOnce);
    yield* (await Promise.all(some.map(known))).flat();
  }
}
