/** Recognizes the content of a bookmark in another file, which may be compressed. */
import { crc32 } from "node:zlib";
import { crc32c } from "../../base/crc32c.ts";
import { nextTurn } from "../../base/pause.ts";
import { sameBytes } from "../../base/same_bytes.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import { type Compression, DamagedFile } from "../shared/formats/format.ts";
import {
  compressionOf,
  decompressed,
  magicBytes,
} from "../shared/formats/compression.ts";
import { readChunkBytes } from "../shared/formats/limits.ts";
import { fileCheckBytes } from "./limits.ts";
import { hasSum } from "./content_sum.ts";
import { readAt } from "./disk.ts";
import type { Bookmark } from "./file_cursor.ts";

/** The same position as `lost` in this file, or undefined if the file has other content. */
export async function bookmarkInCopy(
  file: Deno.FsFile,
  id: string,
  lost: Bookmark,
): Promise<Bookmark | undefined> {
  const { byte, start, checked, checksum, summed } = lost;
  const info = file.statSync();
  const origin = lost.origin ?? `${lost.id}:${lost.generation}`;
  const copy = { ...lost, id, origin };
  if (summed === info.size && await hasSum(file, lost)) return copy;
  const head = readAt(file, 0, fileCheckBytes);
  const compression = compressionOf(head);
  if (!compression) {
    const last = readAt(file, start, checked);
    const isCopy = crc32c(last, crc32c(head.subarray(0, byte))) === checksum &&
      await hasBytesOf(lost, chunksOf(file));
    return isCopy ? copy : undefined;
  }
  const ofFile = packedChecksum(file);
  if (summed + checked === 0 && checksum === ofFile) return copy;
  return await hasBytesOf(lost, decompressed(chunksOf(file), compression))
    ? { ...lost, id, checksum: ofFile, checked: 0, summed: 0, sum: 0 }
    : undefined;
}

/** Compares all bytes that the bookmark has a checksum of. */
async function hasBytesOf(
  { byte, start, checked, checksum, summed, sum }: Bookmark,
  chunks: AsyncIterable<Uint8Array>,
): Promise<boolean> {
  const head = new ByteWriter(), last = new ByteWriter();
  const end = Math.max(byte, summed);
  let at = 0, found = 0;
  try {
    for await (const chunk of chunks) {
      const part = (from: number, to: number): Uint8Array =>
        chunk.subarray(Math.max(0, from - at), Math.max(0, to - at));
      head.raw(part(0, Math.min(byte, fileCheckBytes)));
      last.raw(part(start, start + checked));
      if (at < summed) found = crc32(part(0, summed), found);
      if ((at += chunk.length) >= end) break;
    }
  } catch (error) {
    if (!(error instanceof DamagedFile)) throw error;
  }
  return at >= end && found === sum &&
    crc32c(last.written, crc32c(head.written)) === checksum;
}

/** True if `copy` begins and ends with the bytes that `file` has at the same positions. */
export function isStartOf(copy: Deno.FsFile, file: Deno.FsFile): boolean {
  const { size } = copy.statSync(), length = Math.min(size, fileCheckBytes);
  return [0, size - length].every((at) =>
    sameBytes(readAt(copy, at, length), readAt(file, at, length))
  );
}

export function compressionOfFile(file: Deno.FsFile): Compression | undefined {
  return compressionOf(readAt(file, 0, magicBytes));
}

/** A stored bookmark can say that a zstd file was refused as binary. It stays refused, so no old rows arrive late. */
export function isUnpacked(
  file: Deno.FsFile,
  { byte, line }: Bookmark,
): boolean {
  const compression = compressionOfFile(file);
  return compression === "zstd"
    ? byte > 0 || line === 0
    : compression === "gzip";
}

/** A gzip file ends with the checksum and the length of its content. A zstd file may have neither. */
export function packedChecksum(file: Deno.FsFile): number {
  const { size } = file.statSync();
  const last = (length: number): Uint8Array =>
    readAt(file, Math.max(0, size - length), length);
  return compressionOfFile(file) === "zstd"
    ? crc32(
      last(readChunkBytes),
      crc32(readAt(file, 0, readChunkBytes), size >>> 0),
    )
    : crc32c(last(8));
}

export async function* chunksOf(file: Deno.FsFile): AsyncGenerator<Uint8Array> {
  for (let at = 0;; at += readChunkBytes) {
    const chunk = readAt(file, at, readChunkBytes);
    if (chunk.length > 0) yield chunk;
    if (chunk.length < readChunkBytes) return;
    await nextTurn();
  }
}

/** A rotation compresses files that were read before. The finder marks those with unread lines. */
export function skipsPacked(
  { byte, isOwed, generation }: Bookmark,
  { follow }: { readonly follow: boolean },
): boolean {
  return follow && byte === 0 && !(isOwed && generation === 0);
}
