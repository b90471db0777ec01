/**
 * Opens a Deno KV file for this process alone. Deno KV lets any number of processes open a file, so
 * a file lock protects it. A mark next to it shows the last commit, and the open makes sure that
 * the data is really in a file.
 */
import { ConveyorError, messageOf } from "../../../base/errors.ts";
import { openDatabaseFile } from "../../../base/database_file.ts";
import { isCut } from "./cut_file.ts";
import { damageReasons, hasFatalDamage } from "./fatal_damage.ts";
import { FileLock } from "./file_lock.ts";
import type { Kv, KvEntry } from "./kv.ts";
import type { KvDraft } from "./kv_draft.ts";
import { makePrivate, privateFolderMode } from "./private_files.ts";
import { StorageError } from "./storage_error.ts";
import { StoreMark } from "./store_mark.ts";

/** Values of a page that are decoded in one turn of the event loop. */
const kvPageValuesAtOnce = 125;

/** Path of the file. */
export interface KvFile {
  /** Its directory, which is created if needed. */
  readonly directory: string;
  readonly file: string;
  readonly lock: string;
  readonly mark: string;
  /** Name of the store in messages. */
  readonly place: string;
  /** The error for a file that exists but cannot be opened. */
  readonly corrupt: (what: string, cause: unknown) => StorageError;
}

/** An open KV file with its mark. */
export interface MarkedKv extends Kv {
  readonly mark: StoreMark;
  readonly path: string;
  /** Up to `limit` entries of the whole file, from the key `start` on. With a `start`, an `end` is the first key to leave out. */
  page(
    start: Deno.KvKey | undefined,
    limit: number,
    end?: Deno.KvKey,
  ): Promise<KvEntry[]>;
  /** Puts the finished draft in the place of the file. No call may be running, and `reopen` must follow, also after a failure. */
  replaceBy(draft: KvDraft): Promise<void>;
  /** Does nothing if the file is open. */
  reopen(): Promise<void>;
}

interface OpenedKv {
  readonly kv: Deno.Kv;
  /** The path under which it could be opened. */
  readonly path: string;
}

/**
 * Opens the file. Closing the KV releases the lock too. StorageError if the file cannot be used.
 */
export async function openKvFile(where: KvFile): Promise<MarkedKv> {
  const { directory } = where, lock = await lockDirectory(where);
  try {
    const { path, ...opened } = await openFile(where);
    let { kv } = opened;
    let isOpen = true;
    const closeFile = (): void => {
      if (isOpen) kv.close();
      isOpen = false;
    };
    await makePrivate(directory);
    const mark = new StoreMark(`${directory}/${where.mark}`);
    return {
      mark,
      path,
      get: (key) => kv.get(key),
      list: (selector, options) => kv.list(selector, options),
      atomic: () => kv.atomic(),
      page: (start, limit, end) =>
        Array.fromAsync(
          kv.list(
            start && end
              ? { start, end }
              : { prefix: [], ...start && { start } },
            {
              limit,
              batchSize: kvPageValuesAtOnce,
            },
          ),
        ),
      replaceBy: (draft) => {
        closeFile();
        return draft.moveTo(path);
      },
      reopen: async () => {
        if (!isOpen) {
          kv = await usable(
            where.place,
            () => openDatabaseFile(path, Deno.openKv),
          );
        }
        isOpen = true;
      },
      close: () => {
        closeFile();
        mark.close();
        lock.release();
      },
    };
  } catch (error) {
    lock.release();
    throw error;
  }
}

/** Creates the directory if needed, and takes the lock of the file. */
export async function lockDirectory(
  { directory, lock, place }: KvFile,
): Promise<FileLock> {
  checkRuntime();
  await usable(place, () => makeDirectory(directory));
  return usable(place, () => FileLock.take(`${directory}/${lock}`, place));
}

/** Runs `work`. If the file system refuses, throws StorageError with the place. */
export async function usable<T>(
  place: string,
  work: () => Promise<T> | T,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof ConveyorError ? error : unusable(place, error);
  }
}

function unusable(place: string, error: unknown): StorageError {
  const reason = messageOf(error);
  // On a full disk, SQLite may report the same error as for a broken one.
  const mayPass = /\bfull\b|No space left|disk I\/O error/.test(reason);
  return new StorageError(
    mayPass ? "writeFailed" : "unusable",
    `Cannot use ${place}: ${reason}; check its permissions, and the free space on its disk`,
    error,
  );
}

async function makeDirectory(path: string): Promise<void> {
  try {
    await Deno.mkdir(path, { recursive: true, mode: privateFolderMode });
  } catch (error) {
    if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
    throw new Error("it is a file", { cause: error });
  }
}

export function requireKv(): void {
  if (typeof Deno.openKv === "function") return;
  throw new StorageError(
    "kvMissing",
    "Cannot open a store: Deno KV is off; start with --unstable-kv, or add " +
      '"unstable": ["kv"] to deno.json',
  );
}

function checkRuntime(): void {
  requireKv();
  const mode = environment("DENO_KV_DB_MODE");
  if (mode === undefined || mode === "disk") return;
  throw new StorageError(
    "memoryMode",
    `Cannot open a store: DENO_KV_DB_MODE is ${JSON.stringify(mode)}, ` +
      "which keeps files in memory; unset it",
  );
}

/** Reads a variable. Without permission it counts as not set. */
function environment(name: string): string | undefined {
  try {
    return Deno.env.get(name);
  } catch (error) {
    if (error instanceof Deno.errors.NotCapable) return undefined;
    throw error;
  }
}

async function openFile(
  { directory, file, place, corrupt }: KvFile,
): Promise<OpenedKv> {
  const path = `${directory}/${file}`;
  // If the file cannot be read here, SQLite reports the reason below.
  if (await isCut(path).catch(() => false)) {
    throw corrupt(`the end of ${file} is missing`, undefined);
  }
  let opened: OpenedKv;
  try {
    if (hasFatalDamage(path)) {
      throw corrupt(`${file} cannot be opened: it is damaged`, undefined);
    }
    opened = await openDatabaseFile(
      path,
      async (at) => ({ kv: await Deno.openKv(at), path: at }),
    );
  } catch (error) {
    if (error instanceof StorageError) throw error;
    if (error instanceof Deno.errors.NotCapable) throw unusable(place, error);
    const reason = messageOf(error);
    // Only bad contents make a file unusable for ever. A full or failing disk may be repaired.
    if (!damageReasons.test(reason)) {
      throw unusable(place, new Error(`${file}: ${reason}`, { cause: error }));
    }
    throw corrupt(`${file} cannot be opened: ${reason}`, error);
  }
  try {
    // The variable may be set but not readable. Then only a missing file shows that the data is in
    // memory.
    await Deno.stat(path);
    return opened;
  } catch {
    opened.kv.close();
    throw new StorageError(
      "memoryMode",
      `Cannot use ${place}: Deno KV keeps it in memory; unset DENO_KV_DB_MODE`,
    );
  }
}
