/** A data directory whose router has no identity yet, or gives up its old identity. */
import { lockDirectory, usable } from "./kv_file.ts";
import { storeFile } from "./store_file.ts";

export interface HeldDirectory extends Disposable {
  /** Deletes the store and what belongs to its node id. Dead letters and other files stay. */
  dropStore(): Promise<void>;
}

/** Creates the directory if needed, and keeps other processes out of it. */
export async function holdDirectory(directory: string): Promise<HeldDirectory> {
  const where = storeFile(directory), { file, mark, place } = where;
  const lock = await lockDirectory(where);
  // In this order, a crash leaves the old store or none. SQLite ignores the log of a missing file.
  const names = ["opened", mark, "met", file, `${file}-wal`, `${file}-shm`];
  return {
    dropStore: () =>
      usable(place, async () => {
        for (const name of names) {
          await Deno.remove(`${directory}/${name}`).catch((error) => {
            if (!(error instanceof Deno.errors.NotFound)) throw error;
          });
        }
      }),
    [Symbol.dispose]: () => lock.release(),
  };
}
