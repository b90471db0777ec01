/** Tells from the times of files whether a folder is still as a router has left it. */

/**
 * True if the path, or anything below it, was written or created after `sinceMs`. A deleted file changes the time of
 * its folder. A copy can keep the time of the last write, but has a new time of birth.
 */
export async function hasChanged(
  path: string,
  sinceMs: number,
): Promise<boolean> {
  const { mtime, birthtime, isDirectory } = await Deno.stat(path);
  if (Math.max(Number(mtime), Number(birthtime)) > sinceMs) return true;
  if (!isDirectory) return false;
  for await (const { name, isSymlink } of Deno.readDir(path)) {
    // A link can lead in a circle. Only root may read "lost+found" at the top of a volume.
    if (isSymlink || name === "lost+found") continue;
    if (await hasChanged(`${path}/${name}`, sinceMs)) return true;
  }
  return false;
}
