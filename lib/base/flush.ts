/** Flushes the files that users name, which can be on any file system. */
import { messageOf } from "./errors.ts";
import { log } from "./log.ts";
import { thisSystem } from "./platform.ts";
import { lacksFlush, type System } from "./systems.ts";

let hasWarned = false;

/** Waits for a flush. If the file system has none, the first call logs a warning. All other errors are thrown. */
export async function flushed(
  flush: Promise<void>,
  system: System = thisSystem,
): Promise<void> {
  try {
    await flush;
  } catch (error) {
    if (!lacksFlush(error, system)) throw error;
    if (hasWarned) return;
    hasWarned = true;
    log.warn(
      "File system cannot flush: a crash can lose written data. To prevent that, write to a local disk",
      { error: messageOf(error) },
    );
  }
}
