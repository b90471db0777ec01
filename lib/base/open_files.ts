/** Tells whether the process has run out of open files. */
import { messageOf } from "./errors.ts";
import { denoResidentBytes } from "./platform.ts";

/** False under Node.js, and on a Linux without /proc. */
const canTell = denoResidentBytes() > 0;

/**
 * True if no file can be opened now. It needs no permission: on Linux, Deno opens a file to read the size of the
 * process, and answers 0 if it cannot. Always false on other systems.
 */
export function isOutOfFiles(): boolean {
  return canTell && denoResidentBytes() === 0;
}

/** Some errors of Deno have no code, so this reads the system's text. */
export function isOutOfFilesError(error: unknown): boolean {
  return /\bE[MN]FILE\b|Too many open files/.test(messageOf(error));
}
