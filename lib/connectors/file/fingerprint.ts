/** Recognizes a file in its archive by the start of its content, so that a large archive need not be unpacked. */
import { crc32 } from "node:zlib";
import { compressionOf, decompressed } from "../shared/formats/compression.ts";
import { readAt } from "./disk.ts";
import { chunksOf, compressionOfFile } from "./file_copy.ts";

/** Bytes at the start of a file that an archive must have to count as its compressed form. */
const fingerprintBytes = 64 * 1024;

export const emptyFingerprint = "0 0";

/** Undefined for an archive, and for a file that cannot be read. */
export function fingerprintOf(
  file: Deno.FsFile,
  bytesMax = fingerprintBytes,
): string | undefined {
  try {
    const head = readAt(file, 0, bytesMax);
    return compressionOf(head) ? undefined : `${head.length} ${crc32(head)}`;
  } catch {
    return undefined;
  }
}

/** True if a plain file begins with the bytes of this fingerprint. */
export function beginsWith(file: Deno.FsFile, fingerprint: string): boolean {
  return fingerprintOf(file, parseInt(fingerprint)) === fingerprint;
}

/** Also takes an archive. Undefined if that is unfinished or damaged within the first `bytesMax` of its content. */
export async function unpackedFingerprint(
  file: Deno.FsFile,
  bytesMax = fingerprintBytes,
): Promise<string | undefined> {
  let length = 0;
  let sum = 0;
  try {
    const compression = compressionOfFile(file);
    if (!compression) return fingerprintOf(file);
    for await (const chunk of decompressed(chunksOf(file), compression)) {
      const part = chunk.subarray(0, bytesMax - length);
      sum = crc32(part, sum);
      length += part.length;
      if (length === bytesMax) break;
    }
  } catch {
    return undefined;
  }
  return `${length} ${sum}`;
}

/** False for an archive that is unfinished or damaged. */
export async function isWhole(file: Deno.FsFile): Promise<boolean> {
  return await unpackedFingerprint(file, Infinity) !== undefined;
}
