/**
 * Opens the store of a node: a Deno KV file in the data directory, and a file with the number of
 * openings. That file detects a deleted store, or an old copy of it: such a node has forgotten its
 * votes, and must not start as if it were new. The mark of the KV file does the same for single
 * commits.
 */
import { requiredString } from "../../../base/options.ts";
import { openKvFile, requireKv, usable } from "./kv_file.ts";
import type { KvStore } from "./kv_store.ts";
import { openStore, type OpenStoreOptions } from "./open_store.ts";
import { lostChanges } from "./recovery.ts";
import { readFile, replaceFile } from "./replace_file.ts";
import { StorageError } from "./storage_error.ts";
import { storeFile } from "./store_file.ts";
import type { Reached } from "./store_mark.ts";

/** Options of `openKvStore`. */
export interface OpenKvStoreOptions
  extends Pick<OpenStoreOptions, "identity" | "first" | "scheduler"> {
  /** The data directory, which is created if needed. Each node needs its own. */
  readonly directory: string;
}

/** Opens the store. StorageError if it cannot be used; its message says what to do. */
export async function openKvStore(
  options: OpenKvStoreOptions,
): Promise<KvStore> {
  const directory = requiredString("directory", options.directory);
  const where = storeFile(directory);
  const { place } = where;
  const note = `${directory}/opened`;
  const kv = await openKvFile(where);
  try {
    const incarnationSeen = await usable(place, () => readNote(note, place));
    const reached = await usable(place, () => kv.mark.read());
    const store = await openStore(kv, {
      ...options,
      place,
      incarnationSeen,
      check: (found) => checkMark(place, found, reached, incarnationSeen),
      committed: (reached) => kv.mark.write(reached),
    });
    await usable(place, () => replaceFile(note, `${store.incarnation}\n`));
    return store;
  } catch (error) {
    kv.close();
    throw error;
  }
}

/** Opens a new store that ends with its process, and never waits for a disk. */
export async function openMemoryStore(
  options: OpenStoreOptions,
): Promise<KvStore> {
  requireKv();
  return await openStore(await Deno.openKv(":memory:"), options);
}

/** Refuses a store that has lost commits. */
function checkMark(
  place: string,
  found: Reached,
  reached: Reached | undefined,
  incarnationSeen: number,
): void {
  if (reached?.storeId !== found.storeId || found.stamp >= reached.stamp) {
    return;
  }
  // After a copy of the whole directory was restored, there is no mark, and the file is as old as
  // the store.
  if (incarnationSeen > 0 && found.incarnation < reached.incarnation) return;
  throw lostChanges(
    place,
    "its latest changes are missing: raft.kv-wal was removed, cut or damaged, or raft.kv is an older copy",
  );
}

/** The known number of openings; 0 if there is no file. */
async function readNote(path: string, place: string): Promise<number> {
  const text = await readFile(path);
  if (text === undefined) return 0;
  const times = Number(text);
  if (/^\d+\n$/.test(text) && Number.isSafeInteger(times)) return times;
  throw new StorageError(
    "corrupt",
    `Cannot use ${place}: the file "opened" is damaged, it must have one number; ` +
      "remove it if nothing else in the directory was changed",
  );
}
