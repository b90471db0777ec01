/**
 * One file of a `file` source. It stays open, so it can be read to its end after it was renamed or
 * deleted. If it is truncated or overwritten, it is read again from the start, with new keys.
 */
import { crc32c } from "../../../base/crc32c.ts";
import { sameBytes } from "../../../base/same_bytes.ts";
import type { CursorRecord } from "../../kit/cursor_record.ts";
import type { StageContext } from "../../contract.ts";
import { fileCheckBytes, fileQuietMs, readChunkBytes } from "../../limits.ts";
import { FileRecords } from "../../parts/file_records.ts";
import { formatOfName } from "../../../formats/format.ts";
import type { Row } from "../../../formats/row.ts";
import { RowReader } from "../../../formats/row_reader.ts";
import {
  DamagedFile,
  isGzip,
  rowsOfWholeFile,
} from "../../../formats/whole_file.ts";
import { readAt } from "./disk.ts";
import { type Bookmark, bookmarkText, firstBookmark } from "./file_cursor.ts";
import type { FileSourceOptions } from "./definition.ts";

/** The source's cursor without the bookmark of this file. */
type OtherBookmarks = string;

export class OpenFile {
  readonly #file: Deno.FsFile;
  readonly #path: string;
  readonly #options: FileSourceOptions;
  readonly #stage: StageContext;
  readonly #records: FileRecords;
  #bookmark: Bookmark;
  #reader: RowReader;
  /** The first bytes of the file. */
  #head: Uint8Array = new Uint8Array(0);
  /** The size and the times of the file at the last read, and when they changed. */
  #version = "";
  #changedMs = 0;
  #hasWarned = false;

  constructor(
    file: Deno.FsFile,
    path: string,
    bookmark: Bookmark,
    options: FileSourceOptions,
    stage: StageContext,
  ) {
    this.#file = file;
    this.#path = path;
    this.#options = options;
    this.#stage = stage;
    this.#records = new FileRecords(path, options.record_type, stage);
    this.#bookmark = bookmark;
    this.#reader = this.#newReader();
  }

  get bookmark(): Bookmark {
    return this.#bookmark;
  }

  /** Time since the file was written, renamed or deleted. */
  quietMs(nowMs: number): number {
    return nowMs - this.#changedMs;
  }

  /** Yields the new records up to the present end, so a busy file does not hold up the others. */
  async *read(
    nowMs: number,
    others: OtherBookmarks,
  ): AsyncGenerator<readonly CursorRecord[]> {
    const { size, mtime, ctime } = this.#file.statSync();
    const version = `${size} ${mtime?.getTime()} ${ctime?.getTime()}`;
    if (version === this.#version) {
      if (this.#reader.hasUnfinishedRow && this.quietMs(nowMs) >= fileQuietMs) {
        this.#warn('Last line waits for its end: see "last_line_after"');
      }
      return;
    }
    this.#version = version;
    this.#changedMs = nowMs;
    if (isGzip(readAt(this.#file, 0, 2))) {
      return yield* this.#readCompressed(size, others);
    }
    do {
      const chunk = readAt(this.#file, this.#reader.nextByte, readChunkBytes);
      // The check follows the read, so it notices a chunk that belongs to new content.
      if (!this.#hasSameContent()) this.#restart();
      else if (chunk.length === 0) return;
      else yield this.#recordsOf(this.#reader.push(chunk), others);
    } while (this.#reader.nextByte < size);
  }

  /** Returns the records that wait for a line end or a closing quote. */
  finish(others: OtherBookmarks): readonly CursorRecord[] {
    return this.#recordsOf(this.#reader.finish(), others);
  }

  close(): void {
    this.#file.close();
  }

  async *#readCompressed(
    size: number,
    others: OtherBookmarks,
  ): AsyncGenerator<readonly CursorRecord[]> {
    if (this.#options.follow) {
      return this.#warn('Compressed file skipped: it needs "follow: false"');
    }
    // A gzip file ends with the checksum and the length of its content.
    const checksum = crc32c(readAt(this.#file, Math.max(0, size - 8), 8));
    if (this.#bookmark.byte > 0 && this.#bookmark.checksum !== checksum) {
      this.#restart();
    }
    const chunks = rowsOfWholeFile(
      this.#newReader(),
      (byte) => readAt(this.#file, byte, readChunkBytes),
    );
    try {
      for await (const rows of chunks) {
        yield rows.map((row) => this.#recordOf(row, checksum, 0, others));
      }
    } catch (error) {
      if (!(error instanceof DamagedFile)) throw error;
      const key = `${this.#bookmark.id}:${checksum}`;
      const cursor = others + bookmarkText(this.#bookmark);
      yield [this.#records.unreadable(error.message, key, cursor)];
    }
  }

  #hasSameContent(): boolean {
    const { byte, checksum, start, checked } = this.#bookmark;
    const before = this.#head;
    const head = this.#head = readAt(this.#file, 0, fileCheckBytes);
    const last = readAt(this.#file, start, checked);
    return this.#file.statSync().size >= this.#reader.nextByte &&
      sameBytes(before, head.subarray(0, before.length)) &&
      crc32c(last, crc32c(head.subarray(0, byte))) === checksum;
  }

  #restart(): void {
    const { id, generation, byte } = this.#bookmark;
    this.#stage.log.warn(
      "File truncated or overwritten: reading it from the start",
      {
        file: this.#path,
        bytesRead: byte,
      },
    );
    this.#bookmark = firstBookmark(id, generation + 1);
    this.#reader = this.#newReader();
  }

  #recordsOf(rows: readonly Row[], others: OtherBookmarks): CursorRecord[] {
    if (rows.length === 0) return [];
    const head = this.#head;
    const ofHead = crc32c(head);
    return rows.map((row) => {
      const { byte, bytes } = row.end;
      const last = bytes.subarray(0, fileCheckBytes);
      const seed = byte < head.length ? crc32c(head.subarray(0, byte)) : ofHead;
      return this.#recordOf(row, crc32c(last, seed), last.length, others);
    });
  }

  #recordOf(
    row: Row,
    checksum: number,
    checked: number,
    others: OtherBookmarks,
  ): CursorRecord {
    const { id, generation } = this.#bookmark;
    const { byte, line, start } = row.end;
    this.#bookmark = { id, generation, byte, line, checksum, start, checked };
    return this.#records.of(
      row,
      `${id}:${generation}:${start}:${checksum}`,
      others + bookmarkText(this.#bookmark),
    );
  }

  #newReader(): RowReader {
    const { format = formatOfName(this.#path) } = this.#options;
    return new RowReader(format, this.#options, this.#bookmark);
  }

  #warn(message: string): void {
    if (!this.#hasWarned) this.#stage.log.warn(message, { file: this.#path });
    this.#hasWarned = true;
  }
}
