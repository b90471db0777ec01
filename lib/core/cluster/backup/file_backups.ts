/**
 * Stores backups as files in a folder. Each is written to a temporary file, flushed, and then
 * renamed. After a crash, the next start removes the temporary file, and there is never half a
 * backup.
 */
import { privateFileMode, privateFolderMode } from "../store/private_files.ts";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import { backupPieceBytes } from "../limits.ts";
import { log } from "../../../base/log.ts";
import { flushed } from "../../../base/flush.ts";
import { syncFolder } from "../../../base/folders.ts";
import { usable } from "../store/kv_file.ts";
import { BackupReader } from "./backup_format.ts";
import {
  checkedId,
  checkRoom,
  checkSize,
  noSuchBackup,
} from "./backup_rules.ts";
import type { BackupInfo, BackupStore } from "./backup_store.ts";

const ending = ".backup";
const partEnding = ".part";

/** The backups in a folder. No other process may use it. */
export class FileBackups implements BackupStore {
  readonly #folder: string;
  readonly #kept: Map<string, BackupInfo>;
  /** Names of backups that are being written. */
  readonly #saving: Set<string> = new Set();

  private constructor(folder: string, kept: Map<string, BackupInfo>) {
    this.#folder = folder;
    this.#kept = kept;
  }

  /**
   * Opens a folder, which is created if needed. Other files in it are ignored. StorageError if the
   * folder cannot be used.
   */
  static open(folder: string): Promise<FileBackups> {
    return usable(
      `backups in ${quote(folder)}`,
      () => FileBackups.#open(folder),
    );
  }

  static async #open(folder: string): Promise<FileBackups> {
    await Deno.mkdir(folder, { recursive: true, mode: privateFolderMode });
    const kept = new Map<string, BackupInfo>();
    for await (const { name, isFile } of Deno.readDir(folder)) {
      const path = `${folder}/${name}`;
      if (isFile && name.endsWith(partEnding)) await Deno.remove(path);
      if (!isFile || !name.endsWith(ending)) continue;
      const id = name.slice(0, -ending.length);
      const info = await infoOf(id, path);
      if (info) kept.set(id, info);
      else {
        log.warn("Ignoring a file that is damaged or not a backup", {
          path,
        });
      }
    }
    return new FileBackups(folder, kept);
  }

  async save(
    id: string,
    bytes: AsyncIterable<Uint8Array>,
  ): Promise<BackupInfo> {
    checkedId(id);
    const taken = this.#kept.has(id) || this.#saving.has(id);
    checkRoom(id, this.#kept.size + this.#saving.size, taken);
    this.#saving.add(id);
    const part = `${this.#folder}/${id}${partEnding}`;
    try {
      const info = await written(id, part, bytes);
      await Deno.rename(part, this.#path(id));
      await syncFolder(this.#folder);
      this.#kept.set(id, info);
      return info;
    } catch (error) {
      await Deno.remove(part).catch(() => {});
      throw isOfSystem(error) ? notSaved(id, error) : error;
    } finally {
      this.#saving.delete(id);
    }
  }

  list(): Promise<readonly BackupInfo[]> {
    const infos = [...this.#kept.values()];
    return Promise.resolve(
      infos.sort((a, b) => a.createdAtMs - b.createdAtMs),
    );
  }

  async *read(id: string): AsyncGenerator<Uint8Array, void, void> {
    if (!this.#kept.has(checkedId(id))) throw noSuchBackup(id);
    using file = await this.#opened(id);
    for (;;) {
      const piece = new Uint8Array(backupPieceBytes);
      const read = await file.read(piece);
      if (read === null) return;
      yield piece.subarray(0, read);
    }
  }

  async delete(id: string): Promise<boolean> {
    if (!this.#kept.delete(checkedId(id))) return false;
    try {
      await Deno.remove(this.#path(id));
      return true;
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return false;
      throw error;
    }
  }

  /** Opens the file of a backup. An operator or another call may have deleted it. */
  async #opened(id: string): Promise<Deno.FsFile> {
    try {
      return await Deno.open(this.#path(id));
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
      this.#kept.delete(id);
      throw noSuchBackup(id);
    }
  }

  #path(id: string): string {
    return `${this.#folder}/${id}${ending}`;
  }
}

/** Whether the error comes from the operating system: such errors have its number. */
function isOfSystem(error: unknown): boolean {
  return /\(os error \d+\)/.test(messageOf(error));
}

function notSaved(id: string, cause: unknown): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot save backup ${quote(id)}: ${messageOf(cause)}; nothing was stored`,
    { cause },
  );
}

/** Writes a backup to a new file. */
async function written(
  id: string,
  path: string,
  bytes: AsyncIterable<Uint8Array>,
): Promise<BackupInfo> {
  using file = await Deno.open(path, {
    write: true,
    createNew: true,
    mode: privateFileMode,
  });
  const reader = new BackupReader();
  let sizeBytes = 0;
  for await (const piece of bytes) {
    reader.push(piece);
    sizeBytes += piece.length;
    checkSize(id, sizeBytes);
    for (let at = 0; at < piece.length;) {
      at += await file.write(piece.subarray(at));
    }
  }
  await flushed(file.syncData());
  const { commitIndex, term, createdAtMs } = reader.head;
  return { id, sizeBytes, commitIndex, term, createdAtMs };
}

/** Reads the header of a file; undefined if it is not a backup that this version can read. */
async function infoOf(
  id: string,
  path: string,
): Promise<BackupInfo | undefined> {
  using file = await Deno.open(path);
  const start = new Uint8Array(backupPieceBytes);
  const read = await file.read(start) ?? 0;
  const { size: sizeBytes } = await file.stat();
  try {
    const reader = new BackupReader();
    reader.push(start.subarray(0, read));
    const { commitIndex, term, createdAtMs } = reader.head;
    return { id, sizeBytes, commitIndex, term, createdAtMs };
  } catch (error) {
    if (error instanceof ConveyorError) return undefined;
    throw error;
  }
}
