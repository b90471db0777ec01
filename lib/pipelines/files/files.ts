/**
 * Reads and writes the files that an operator names. Errors are InvalidArgument with the reason.
 */
import { Buffer } from "node:buffer";
import { readFileSync, statSync } from "node:fs";
import { appendFile, open, rename, rm, unlink } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { Code, ConveyorError } from "../../base/errors.ts";
import { standardInput, systemReasonOf } from "../../base/platform.ts";
import { typedText } from "../../base/typed_text.ts";
import type { BinaryInput } from "../../connectors/shared/formats/binary_format.ts";
import { pipelineFileBytesMax } from "../../../clients/limits.ts";
import { requirePermissions } from "./require_permissions.ts";

/** Reads a text file, or standard input for "-". */
export async function readText(path: string): Promise<string> {
  requirePermissions({ read: path === "-" ? [] : [path] });
  const pieces = path === "-" ? standardInput() : readBytes(path);
  return await named("read", path, () => textOf(pieces));
}

/** Invalid text must not be read as other text, and an endless file must not fill the memory. */
async function textOf(pieces: AsyncIterable<Uint8Array>): Promise<string> {
  const read: Uint8Array[] = [];
  let size = 0;
  for await (const piece of pieces) {
    size += piece.length;
    if (size > pipelineFileBytesMax) {
      throw new Error(`It is larger than ${pipelineFileBytesMax} bytes`);
    }
    read.push(piece);
  }
  return typedText(Buffer.concat(read));
}

/** Reads a text file whose path is relative to `file`. */
export function readBeside(file: string, name: string): string {
  const path = resolve(dirname(file), name);
  requirePermissions({ read: [path] });
  const found = statSync(path);
  if (found.isFile() && found.size <= pipelineFileBytesMax) {
    return typedText(readFileSync(path));
  }
  throw new Error(`It is not a file of at most ${pipelineFileBytesMax} bytes`);
}

export async function* readBytes(path: string): AsyncGenerator<Uint8Array> {
  requirePermissions({ read: [path] });
  await using file = await named("read", path, () => open(path));
  const piece = new Uint8Array(64 * 1024);
  for (;;) {
    const { bytesRead } = await named(
      "read",
      path,
      () => file.read(piece, 0, piece.length, null),
    );
    if (bytesRead === 0) return;
    yield piece.slice(0, bytesRead);
  }
}

/** False for standard input, for a pipe, and for a path that cannot be read. */
export function isRegularFile(path: string): boolean {
  try {
    return path !== "-" && statSync(path).isFile();
  } catch {
    return false;
  }
}

/** Opens a file for a reader that jumps around in it. `format` is for the error. */
export async function openSeekable(
  path: string,
  format: string,
): Promise<BinaryInput & AsyncDisposable> {
  if (!isRegularFile(path)) {
    throw new Error(
      `${format} needs a file, not a pipe: save it, and give its path`,
    );
  }
  const file = await named("read", path, () => open(path));
  return {
    size: (await file.stat()).size,
    async readAt(byte, length) {
      const bytes = new Uint8Array(length);
      const { bytesRead } = await file.read(bytes, 0, length, byte);
      return bytes.subarray(0, bytesRead);
    },
    [Symbol.asyncDispose]: () => file.close(),
  };
}

/** Writes a file that only its owner can read. Until it is complete, the old file stays. */
export async function writeBytes(
  path: string,
  bytes: AsyncIterable<Uint8Array>,
): Promise<void> {
  const part = `${path}.part`;
  requirePermissions({ read: [part, path], write: [part, path] });
  // A leftover of an earlier run would keep its own mode.
  await named("write", path, () => rm(part, { force: true }));
  const file = await named("write", path, () => open(part, "wx", 0o600));
  try {
    try {
      for await (const piece of bytes) {
        await named("write", path, () => file.writeFile(piece));
      }
    } finally {
      await file.close();
    }
    await named("write", path, () => rename(part, path));
  } catch (error) {
    await unlink(part);
    throw error;
  }
}

/** Adds `text` to the end of a file, and creates the file if it is missing. */
export async function appendText(path: string, text: string): Promise<void> {
  requirePermissions({ write: [path] });
  await named("write", path, () => appendFile(path, text));
}

async function named<T>(
  what: string,
  path: string,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof ConveyorError) throw error;
    throw new ConveyorError(
      Code.InvalidArgument,
      `Cannot ${what} "${path}": ${systemReasonOf(error)}`,
      { cause: error },
    );
  }
}
