/**
 * Small files in the data directory that are replaced as a whole: after a crash there is either the
 * old one or the new one.
 */
import { privateFileMode } from "./private_files.ts";

/** Replaces the contents of a file with `text`. They are on the disk when this returns. */
export function replaceFile(path: string, text: string): void {
  const draft = `${path}.new`;
  {
    using file = Deno.openSync(draft, {
      write: true,
      create: true,
      truncate: true,
      mode: privateFileMode,
    });
    const bytes = new TextEncoder().encode(text);
    for (let at = 0; at < bytes.length;) {
      at += file.writeSync(bytes.subarray(at));
    }
    file.syncSync();
  }
  Deno.renameSync(draft, path);
}

/** The contents of a file; undefined if it does not exist. */
export async function readFile(path: string): Promise<string | undefined> {
  try {
    return await Deno.readTextFile(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

/** Like `replaceFile`, but a slow disk does not hold up the event loop. */
export async function replaceInBackground(
  path: string,
  text: string,
): Promise<void> {
  const draft = `${path}.new`;
  await Deno.writeTextFile(draft, text, { mode: privateFileMode });
  {
    using file = await Deno.open(draft, { write: true });
    await file.sync();
  }
  await Deno.rename(draft, path);
}
