/**
 * A file lock on a data directory. The operating system releases it when the process ends, so it
 * never needs a cleanup. Deno KV itself lets any number of processes open a file.
 */
import { StorageError } from "./storage_error.ts";

export class FileLock {
  readonly #file: Deno.FsFile;

  private constructor(file: Deno.FsFile) {
    this.#file = file;
  }

  /** Takes the lock at `path` for `place`. StorageError if another process has it. */
  static async take(path: string, place: string): Promise<FileLock> {
    const file = await Deno.open(path, {
      read: true,
      write: true,
      create: true,
    });
    if (await file.tryLock(true)) {
      await file.truncate();
      await file.write(new TextEncoder().encode(`${Deno.pid}\n`));
      return new FileLock(file);
    }
    file.close();
    // Windows lets nobody else read a locked file.
    const pid = (await Deno.readTextFile(path).catch(() => "")).trim();
    const holder = pid ? `process ${pid}` : "another process";
    throw new LockedError(
      `Cannot use ${place}: ${holder} uses it`,
    );
  }

  release(): void {
    this.#file.close();
  }
}

export class LockedError extends StorageError {
  /** The message without its advice. */
  readonly what: string;

  constructor(what: string) {
    super(
      "locked",
      `${what}; stop that process, or give this node another directory`,
    );
    this.what = what;
  }
}
