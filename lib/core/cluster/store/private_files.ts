/** Keeps the data directory from other users of the machine: it holds records and pipelines. */
import { messageOf } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";

export const privateFileMode = 0o600;
export const privateFolderMode = 0o700;

const ownNames =
  /^((raft|letters)\.(kv(-wal|-shm)?|mark|lock)|lock|opened|met|numbered|backups)$/;

/**
 * Takes all rights of group and others from the router's files in `directory`. Deno KV creates files
 * with these rights, and a stored directory can have more. Other files and the directory itself stay as they are,
 * because an existing directory may be shared.
 */
export async function makePrivate(directory: string): Promise<void> {
  if (Deno.build.os === "windows") return;
  for await (const { name } of Deno.readDir(directory)) {
    if (!ownNames.test(name)) continue;
    const path = `${directory}/${name}`;
    try {
      const mode = (await Deno.stat(path)).mode ?? 0;
      if ((mode & 0o077) !== 0) await Deno.chmod(path, mode & 0o7700);
    } catch (error) {
      // Some mounted file systems have no modes. The router works there all the same.
      log.warn("File stays open to other users", {
        path,
        reason: messageOf(error),
      });
    }
  }
}
