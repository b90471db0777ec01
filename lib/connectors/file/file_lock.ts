/** A lock for all processes that share a folder. Its file exists only while the lock is held, or after a crash. */
import { pause } from "../../base/pause.ts";
import { ifFound, openToWrite } from "./disk.ts";
import { fileLockPollMsMax } from "./limits.ts";

/** Runs `work` with the lock. Polls, because a blocking wait cannot be canceled. */
export async function withLock<T>(
  path: string,
  signal: AbortSignal | undefined,
  work: () => T | Promise<T>,
): Promise<T> {
  for (let ms = 1;; ms = Math.min(2 * ms, fileLockPollMsMax)) {
    signal?.throwIfAborted();
    {
      using file = openToWrite(path, { write: true });
      // The last holder can have deleted the file after it was opened here.
      const isHeld = file.tryLockSync(true) &&
        ifFound(() => Deno.statSync(path))?.ino === file.statSync().ino;
      if (isHeld) {
        try {
          const result = work();
          return result instanceof Promise ? await result : result;
        } finally {
          ifFound(() => Deno.removeSync(path));
        }
      }
    }
    await pause(ms, signal);
  }
}
