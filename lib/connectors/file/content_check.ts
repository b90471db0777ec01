/** Tells quickly whether an open text file still has the lines that were read. */
import { crc32c, crc32cIn } from "../../base/crc32c.ts";
import { sameBytes } from "../../base/same_bytes.ts";
import { binaryNameOf } from "../shared/formats/binary_format.ts";
import type { RowEnd } from "../shared/formats/row.ts";
import { fileCheckBytes } from "./limits.ts";
import { ContentSum } from "./content_sum.ts";
import { readAt } from "./disk.ts";
import { type Bookmark, timesOf } from "./file_cursor.ts";

export class ContentCheck extends ContentSum {
  readonly #file: Deno.FsFile;
  /** The first bytes of the file. */
  #head: Uint8Array;
  #headChecksum = 0;

  constructor(file: Deno.FsFile, bookmark: Bookmark) {
    super(file, bookmark);
    this.#file = file;
    // A file can be cut while it waits for its first read.
    this.#head = readAt(file, 0, fileCheckBytes);
  }

  /**
   * Looks only at the size, the first bytes and the last line. A file that was refused as binary has no
   * checksum. It has other content if it was written since, and has a format that the source reads.
   */
  holds(
    { byte, line, checksum, start, checked, modifiedMs }: Bookmark,
    sizeMin: number,
  ): boolean {
    const before = this.#head;
    const head = this.#head = readAt(this.#file, 0, fileCheckBytes);
    this.#headChecksum = crc32c(head);
    const last = readAt(this.#file, start, checked);
    const info = this.#file.statSync();
    const isMended = byte === 0 && line > 0 &&
      timesOf(info).modifiedMs !== modifiedMs && !!binaryNameOf(head, "", {});
    return !isMended && info.size >= sizeMin &&
      sameBytes(before, head.subarray(0, before.length)) &&
      crc32c(last, crc32c(head.subarray(0, byte))) === checksum;
  }

  /** The checksum of a row that was read before the last call of `holds`. */
  checksumOf({ byte, raw: { view, start, end } }: RowEnd): number {
    const ofHead = byte < this.#head.length
      ? crc32c(this.#head.subarray(0, byte))
      : this.#headChecksum;
    return crc32cIn(view, start, Math.min(end, start + fileCheckBytes), ofHead);
  }
}
