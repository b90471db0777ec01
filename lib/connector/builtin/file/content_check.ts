/** Keeps checksums of the bytes that were read, and tells whether an open file still has them. */
import { crc32 } from "node:zlib";
import { systemClock } from "../../../base/clock.ts";
import { crc32c, crc32cIn } from "../../../base/crc32c.ts";
import { sameBytes } from "../../../base/same_bytes.ts";
import type { RowEnd } from "../../../formats/row.ts";
import { fileCheckBytes, fileCompareBytesPerMs } from "./limits.ts";
import { readAt } from "./disk.ts";
import { chunksOf, hasBytesOf } from "./file_copy.ts";
import type { Bookmark } from "./file_cursor.ts";

export class ContentCheck {
  readonly #file: Deno.FsFile;
  /** The first bytes of the file. */
  #head: Uint8Array;
  #headChecksum = 0;
  #comparedMs = systemClock.monotonicMs();
  /** True if the file was written since all its bytes were compared. */
  mayBeEdited = false;
  /** As in a bookmark. */
  summed: number;
  sum: number;

  constructor(file: Deno.FsFile, { summed, sum }: Bookmark) {
    this.#file = file;
    // A file can be cut while it waits for its first read.
    this.#head = readAt(file, 0, fileCheckBytes);
    this.summed = summed;
    this.sum = sum;
  }

  /** Adds a chunk whose first byte has the position `start`. */
  add(chunk: Uint8Array, start: number): void {
    if (start > this.summed || start + chunk.length <= this.summed) return;
    this.sum = crc32(chunk.subarray(this.summed - start), this.sum);
    this.summed = start + chunk.length;
  }

  /** Looks only at the size, the first bytes and the last line. */
  holds(
    { byte, checksum, start, checked }: Bookmark,
    sizeMin: number,
  ): boolean {
    const before = this.#head;
    const head = this.#head = readAt(this.#file, 0, fileCheckBytes);
    this.#headChecksum = crc32c(head);
    const last = readAt(this.#file, start, checked);
    return this.#file.statSync().size >= sizeMin &&
      sameBytes(before, head.subarray(0, before.length)) &&
      crc32c(last, crc32c(head.subarray(0, byte))) === checksum;
  }

  /** To compare all bytes at each append would be too slow, so a large file waits longer. */
  get isDue(): boolean {
    return this.mayBeEdited && systemClock.monotonicMs() - this.#comparedMs >=
        this.#file.statSync().size / fileCompareBytesPerMs;
  }

  /** Compares all bytes that were read. */
  async holdsAll(bookmark: Bookmark): Promise<boolean> {
    const holds = await hasBytesOf(bookmark, chunksOf(this.#file));
    this.mayBeEdited = false;
    this.#comparedMs = systemClock.monotonicMs();
    return holds;
  }

  /** The checksum of a row that was read before the last call of `holds`. */
  checksumOf({ byte, raw: { view, start, end } }: RowEnd): number {
    const ofHead = byte < this.#head.length
      ? crc32c(this.#head.subarray(0, byte))
      : this.#headChecksum;
    return crc32cIn(view, start, Math.min(end, start + fileCheckBytes), ofHead);
  }
}
