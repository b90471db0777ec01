/**
 * One file of a `file` source. It stays open, so it can be read to its end after it was renamed or
 * deleted. If it is truncated or overwritten, it is read again from the start, with new keys.
 */
import { returnBytes, takeBytes } from "../../../base/byte_pool.ts";
import { systemClock } from "../../../base/clock.ts";
import { crc32c, crc32cIn } from "../../../base/crc32c.ts";
import { sameBytes } from "../../../base/same_bytes.ts";
import {
  DamagedFile,
  formatOfName,
  type InputFormat,
  inputFormat,
} from "../../../formats/format.ts";
import { isGzip } from "../../../formats/gzip.ts";
import { binarySampleBytes, readChunkBytes } from "../../../formats/limits.ts";
import type { RowEnd, Start } from "../../../formats/row.ts";
import { RowList } from "../../../formats/row_list.ts";
import { RowReader } from "../../../formats/row_reader.ts";
import { readWholeFile } from "../../../formats/whole_file.ts";
import type { ReadRecords, StageContext } from "../../contract.ts";
import {
  fileCheckBytes,
  fileQuietMs,
  fileReadBytes,
  lastRowOnceQuietMs,
  lastRowQuietMs,
} from "../../limits.ts";
import { FileRecords, type RowMark } from "../../parts/file_records.ts";
import { gzipChecksum } from "./compressed_copy.ts";
import type { FileSourceOptions } from "./definition.ts";
import { readAt } from "./disk.ts";
import { type Bookmark, bookmarkText, firstBookmark } from "./file_cursor.ts";

/** The source's cursor without the bookmark of this file. */
type OtherBookmarks = string;

/** The reading of one content of the file, from a bookmark on. */
interface Pass {
  readonly from: Bookmark;
  readonly reader: RowReader;
  readonly records: FileRecords;
  readonly bookmarkAt: (mark: RowMark) => Bookmark;
}

export class OpenFile {
  readonly #file: Deno.FsFile;
  readonly #path: string;
  readonly #options: FileSourceOptions;
  readonly #stage: StageContext;
  readonly #format: InputFormat;
  #pass: Pass;
  /** The first bytes of the file. */
  #head: Uint8Array = new Uint8Array(0);
  #headChecksum = 0;
  /** The size and the times of the file at the last read, and when they changed. */
  #version = "";
  #changedMs = 0;
  /** How old the content was when the source found the file. */
  #ageMs = 0;
  #size: number | undefined;
  #hasGrown = false;
  /** The version whose last row was found to be incomplete. */
  #cutVersion = "";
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
    this.#format = options.records_at === undefined
      ? options.format ?? inputFormat(formatOfName(path))
      : "json";
    this.#pass = this.#newPass(bookmark);
  }

  get bookmark(): Bookmark {
    const { from, records: { last }, bookmarkAt } = this.#pass;
    return last ? bookmarkAt(last) : from;
  }

  get hasUnfinishedRow(): boolean {
    return this.#pass.reader.hasUnfinishedRow;
  }

  get hasGrown(): boolean {
    return this.#hasGrown;
  }

  /** Time since the file was written, renamed or deleted. */
  quietMs(nowMs: number): number {
    return nowMs - this.#changedMs;
  }

  /** Yields the new records up to the present end, so a busy file does not hold up the others. */
  async *read(
    nowMs: number,
    others: OtherBookmarks,
  ): AsyncGenerator<ReadRecords> {
    const { size, mtime, ctime } = this.#file.statSync();
    const version = `${size} ${mtime?.getTime()} ${ctime?.getTime()}`;
    if (version === this.#version) {
      if (
        this.#pass.reader.hasUnfinishedRow && this.quietMs(nowMs) >= fileQuietMs
      ) {
        this.#warn('Last line waits for its end: see "last_line_after"');
      }
      return;
    }
    this.#version = version;
    this.#changedMs = nowMs;
    this.#hasGrown ||= size !== (this.#size ?? size);
    this.#size = size;
    this.#ageMs = Math.max(0, systemClock.nowMs() - (mtime?.getTime() ?? 0));
    const start = readAt(this.#file, 0, binarySampleBytes);
    if (isGzip(start)) return yield* this.#readCompressed(others);
    try {
      this.#pass.reader.requireText(start);
    } catch (error) {
      if (!(error instanceof DamagedFile)) throw error;
      return yield* this.#refuse(error.message, others);
    }
    yield* this.#readPlain(size, others);
  }

  /** True if the writer seems to be done, so that a last row without a line end can be taken. */
  async looksFinished(nowMs: number): Promise<boolean> {
    const { follow, last_line_after: givenMs } = this.#options;
    const quietMs = this.quietMs(nowMs);
    if (!follow) {
      // A large file can have grown while it was read.
      if (this.#file.statSync().size !== this.#size) return false;
      return this.#hasGrown
        ? quietMs >= (givenMs ?? lastRowQuietMs)
        : quietMs + this.#ageMs >= (givenMs ?? lastRowOnceQuietMs);
    }
    if (givenMs !== undefined) return quietMs >= givenMs;
    if (quietMs < lastRowQuietMs || this.#cutVersion === this.#version) {
      return false;
    }
    this.#cutVersion = this.#version;
    return await this.#endsWithWholeRow();
  }

  /** A program that buffers its output can pause in the middle of a row for any time. */
  async #endsWithWholeRow(): Promise<boolean> {
    // A value in brackets is passed on as soon as it is whole.
    if (this.#format === "json") return false;
    // Half a line of text looks like a whole one, so the lines of a log always wait.
    if (this.#format === "text") {
      return !this.#hasGrown && this.#pass.from.byte === 0 &&
        !/\.log\b[^/]*$/i.test(this.#path);
    }
    const rows = new RowList();
    const steps = readWholeFile(
      new RowReader(this.#format, this.#options, rows, this.bookmark),
      (byte) => readAt(this.#file, byte, readChunkBytes),
    );
    for await (const _ of steps) {
      if (rows.take().some(({ fault }) => fault)) return false;
    }
    return this.#file.statSync().size === this.#size;
  }

  /** Yields one unreadable record for the whole file. A bookmark with a line and no byte says so. */
  *#refuse(fault: string, others: OtherBookmarks): Generator<ReadRecords> {
    const { id, generation, byte, line } = this.bookmark;
    if (byte === 0 && line > 0) return;
    const refused = { ...firstBookmark(id, generation + 1), line: 1 };
    this.#pass = this.#newPass(refused);
    const cursor = others + bookmarkText(refused);
    yield this.#pass.records.damaged(fault, `${id}:${generation}`, cursor);
  }

  /** Returns the records that wait for a line end or a closing quote. */
  finish(others: OtherBookmarks): readonly ReadRecords[] {
    this.#pass.reader.finish();
    return this.#take(others);
  }

  close(): void {
    this.#file.close();
  }

  async *#readPlain(
    size: number,
    others: OtherBookmarks,
  ): AsyncGenerator<ReadRecords> {
    const buffer = takeBytes(fileReadBytes);
    do {
      const { reader, records } = this.#pass;
      const start = this.#file.seekSync(reader.nextByte, Deno.SeekMode.Start);
      const length = await this.#file.read(buffer);
      // The check follows the read, so it notices a chunk that belongs to new content.
      if (!this.#hasSameContent()) {
        yield* this.#take(others);
        this.#restart();
        continue;
      }
      if (!length) break;
      for (const _ of reader.steps(buffer.subarray(0, length), start)) {
        if (records.isFull) yield* this.#take(others);
      }
    } while (this.#pass.reader.nextByte < size);
    returnBytes(buffer);
    yield* this.#take(others);
  }

  async *#readCompressed(
    others: OtherBookmarks,
  ): AsyncGenerator<ReadRecords> {
    // A rotation compresses files that were read before. One with a bookmark can have unread lines.
    if (this.#options.follow && this.bookmark.byte === 0) {
      return this.#warn('Compressed file skipped: it needs "follow: false"');
    }
    const checksum = gzipChecksum(this.#file);
    if (this.bookmark.byte > 0 && this.bookmark.checksum !== checksum) {
      this.#restart();
    }
    const { reader, records } = this.#pass = this.#newPass(
      this.bookmark,
      checksum,
    );
    const steps = readWholeFile(
      reader,
      (byte) => readAt(this.#file, byte, readChunkBytes),
    );
    try {
      for await (const _ of steps) {
        if (records.isFull) yield* this.#take(others);
      }
      yield* this.#take(others);
    } catch (error) {
      if (!(error instanceof DamagedFile)) throw error;
      yield* this.#take(others);
      const key = `${this.bookmark.id}:${checksum}`;
      const cursor = others + bookmarkText(this.bookmark);
      yield records.damaged(error.message, key, cursor);
    }
    // `finish` must not make a record of the half line before the damage.
    this.#pass = this.#newPass(this.bookmark);
  }

  #hasSameContent(): boolean {
    const { byte, checksum, start, checked } = this.bookmark;
    const before = this.#head;
    const head = this.#head = readAt(this.#file, 0, fileCheckBytes);
    this.#headChecksum = crc32c(head);
    const last = readAt(this.#file, start, checked);
    return this.#file.statSync().size >= this.#pass.reader.nextByte &&
      sameBytes(before, head.subarray(0, before.length)) &&
      crc32c(last, crc32c(head.subarray(0, byte))) === checksum;
  }

  #restart(): void {
    const { id, generation, byte } = this.bookmark;
    this.#stage.log.warn(
      "File truncated or overwritten: reading it from the start",
      {
        file: this.#path,
        bytesRead: byte,
      },
    );
    this.#pass = this.#newPass(firstBookmark(id, generation + 1));
  }

  #take(others: OtherBookmarks): readonly ReadRecords[] {
    const { records, bookmarkAt } = this.#pass;
    return records.take((mark) => others + bookmarkText(bookmarkAt(mark)));
  }

  /** All rows of a compressed file have the checksum of the whole file. */
  #newPass(from: Bookmark, ofWholeFile?: number): Pass {
    const { id, generation } = from;
    const options = this.#options;
    const records = new FileRecords(this.#path, options.record_type, {
      name: `${id}:${generation}`,
      checksumOf: (end) => ofWholeFile ?? this.#checksumOf(end),
    }, this.#stage);
    const checkedMax = ofWholeFile === undefined ? fileCheckBytes : 0;
    return {
      from,
      records,
      reader: new RowReader(
        this.#format,
        options,
        records,
        ofWholeFile === undefined ? this.#startAt(from) : from,
      ),
      bookmarkAt: ({ byte, line, checksum, start, length }) => {
        const checked = Math.min(length, checkedMax);
        return { id, generation, byte, line, checksum, start, checked };
      },
    };
  }

  #startAt({ byte, line }: Bookmark): Start {
    if (byte === 0) return { byte, line: 0 };
    // In UTF-16, a zero can follow the byte of the line end.
    const last = readAt(this.#file, Math.max(0, byte - 2), Math.min(2, byte))
      .findLast((each) => each !== 0);
    return { byte, line, isInLine: last !== 10 && last !== 13 };
  }

  #checksumOf({ byte, raw: { view, start, end } }: RowEnd): number {
    const ofHead = byte < this.#head.length
      ? crc32c(this.#head.subarray(0, byte))
      : this.#headChecksum;
    return crc32cIn(view, start, Math.min(end, start + fileCheckBytes), ofHead);
  }

  #warn(message: string): void {
    if (!this.#hasWarned) this.#stage.log.warn(message, { file: this.#path });
    this.#hasWarned = true;
  }
}
