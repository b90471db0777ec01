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
    const holder = await new Response(file.readable).text();
    throw new LockedError(
      `Cannot use ${place}: process ${holder.trim() || "unknown"} uses it`,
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
