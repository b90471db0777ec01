/** Reads and writes bytes. The calls block, which holds up only the Worker of the stage. */
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";

/** Returns fewer bytes only at the end of the file. */
export function readAt(
  file: Deno.FsFile,
  byte: number,
  length: number,
): Uint8Array {
  const bytes = new Uint8Array(length);
  file.seekSync(byte, Deno.SeekMode.Start);
  let filled = 0;
  while (filled < length) {
    const count = file.readSync(bytes.subarray(filled));
    if (count === null) return bytes.slice(0, filled);
    filled += count;
  }
  return bytes;
}

export function writeAll(
  file: Pick<Deno.FsFile, "writeSync">,
  bytes: Uint8Array,
): void {
  for (let at = 0; at < bytes.length;) at += file.writeSync(bytes.subarray(at));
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
