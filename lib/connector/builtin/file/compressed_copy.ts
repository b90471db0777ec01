/** Recognizes a file that a rotation has compressed, by the bytes that its bookmark has checked. */
import { crc32c } from "../../../base/crc32c.ts";
import { ByteWriter } from "../../../data/byte_writer.ts";
import { DamagedFile } from "../../../formats/format.ts";
import { gunzipped } from "../../../formats/gzip.ts";
import { readChunkBytes } from "../../../formats/limits.ts";
import { fileCheckBytes } from "../../limits.ts";
import { readAt } from "./disk.ts";
import { type Bookmark, identityOf } from "./file_cursor.ts";

/** The same position as `lost` in this gzip file, or undefined if the file has other content. */
export async function bookmarkInCopy(
  file: Deno.FsFile,
  lost: Bookmark,
): Promise<Bookmark | undefined> {
  const { byte, start, checked } = lost;
  const head = new ByteWriter(), last = new ByteWriter();
  let at = 0;
  try {
    for await (const chunk of gunzipped(chunksOf(file))) {
      const part = (from: number, to: number): Uint8Array =>
        chunk.subarray(Math.max(0, from - at), Math.max(0, to - at));
      head.raw(part(0, Math.min(byte, fileCheckBytes)));
      last.raw(part(start, start + checked));
      if ((at += chunk.length) >= byte) break;
    }
  } catch (error) {
    if (!(error instanceof DamagedFile)) throw error;
  }
  const checksum = crc32c(last.written, crc32c(head.written));
  if (at < byte || checksum !== lost.checksum) return undefined;
  const id = identityOf(file.statSync());
  return { ...lost, id, checksum: gzipChecksum(file), checked: 0 };
}

/** A gzip file ends with the checksum and the length of its content. */
export function gzipChecksum(file: Deno.FsFile): number {
  return crc32c(readAt(file, Math.max(0, file.statSync().size - 8), 8));
}

async function* chunksOf(file: Deno.FsFile): AsyncGenerator<Uint8Array> {
  for (let at = 0;; at += readChunkBytes) {
    const chunk = readAt(file, at, readChunkBytes);
    if (chunk.length === 0) return;
    yield chunk;
  }
}
