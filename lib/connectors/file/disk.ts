/**
 * Reads and writes bytes. Stages share a thread, so flushes and large transfers run on another thread.
 * Small calls block, because the system answers them from its cache in less time than a handover takes.
 */
import { dirname } from "node:path";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";

/** Returns fewer bytes only at the end of the file. */
export function readAt(
  file: Deno.FsFile,
  byte: number,
  length: number,
): Uint8Array {
  const bytes = new Uint8Array(length), filled = fill(bytes, file, byte);
  return filled < length ? bytes.slice(0, filled) : bytes;
}

/** Reads from the position `byte` into `bytes`, and returns the count. It is less only at the end of the file. */
export function fill(
  bytes: Uint8Array,
  file: Deno.FsFile,
  byte: number,
): number {
  file.seekSync(byte, Deno.SeekMode.Start);
  let filled = 0;
  while (filled < bytes.length) {
    const count = file.readSync(bytes.subarray(filled));
    if (count === null) break;
    filled += count;
  }
  return filled;
}

/** Creates the file and its folders if they are missing. */
export function openToWrite(path: string, mode: Deno.OpenOptions): Deno.FsFile {
  const open = (): Deno.FsFile =>
    Deno.openSync(path, { ...mode, create: true });
  const file = ifFound(open);
  if (file === undefined) Deno.mkdirSync(dirname(path), { recursive: true });
  return file ?? open();
}

export async function writeAll(
  file: Pick<Deno.FsFile, "write">,
  bytes: Uint8Array,
): Promise<void> {
  for (let at = 0; at < bytes.length;) {
    at += await file.write(bytes.subarray(at));
  }
}

export function writeAllSync(file: Deno.FsFile, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length;) at += file.writeSync(bytes.subarray(at));
}

/** A file that replaces another must not be open to more users. */
export function keepRights(path: string, draft: string): void {
  const { mode, uid, gid } = ifFound(() => Deno.statSync(path)) ?? {};
  if (!mode || Deno.build.os === "windows") return;
  try {
    Deno.chownSync(draft, null, gid!);
    Deno.chownSync(draft, uid!, null);
  } catch {
    // Only root can give a file away.
  }
  Deno.chmodSync(draft, mode & 0o777);
}

/** The result of `work`, or undefined if its file does not exist. */
export function ifFound<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

/** A full disk or a missing permission is never the fault of a record, so records wait. */
export function diskError(action: string, cause: unknown): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot ${action}: ${messageOf(cause)}`,
    { cause },
  );
}
