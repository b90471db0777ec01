/** Flushes and removes folders. Only Deno can import this file. */
import { messageOf } from "./errors.ts";
import { flushed } from "./flush.ts";
import { log } from "./log.ts";
import { thisSystem } from "./platform.ts";
import { isStillOpen, type System } from "./systems.ts";

/** Makes the name of a new file durable. Windows cannot open a folder. */
export async function syncFolder(
  folder: string,
  system: System = thisSystem,
): Promise<void> {
  if (system === "windows") return;
  using handle = Deno.openSync(folder);
  await flushed(handle.sync(), system);
}

/** Windows cannot remove an open file. The work is done by then, so a warning names the folder that stays. */
export async function removeTemporary(
  folder: string,
  system: System = thisSystem,
  remove: typeof Deno.remove = Deno.remove,
): Promise<void> {
  try {
    await remove(folder, { recursive: true });
  } catch (error) {
    if (!isStillOpen(error, system)) throw error;
    log.warn("Temporary folder not removed: delete it after this run", {
      folder,
      error: messageOf(error),
    });
  }
}
