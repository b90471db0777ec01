/** Opens SQLite files, those of Deno KV too. Deno refuses a database if any part of its path is a link. */
import { messageOf } from "./errors.ts";
import { realPath } from "./real_path.ts";

/**
 * Returns the result of `open`, which may be a promise. The real path needs its own permission, so it is only the
 * second choice.
 */
export function openDatabaseFile<T>(
  path: string,
  open: (path: string) => T,
): T {
  const openReal = (error: unknown): T => {
    if (!messageOf(error).includes("unable to open database file")) throw error;
    return open(realPath(path));
  };
  try {
    const opened = open(path);
    return opened instanceof Promise ? opened.catch(openReal) as T : opened;
  } catch (error) {
    return openReal(error);
  }
}
