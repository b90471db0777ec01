/**
 * One file of a `file` source. It stays open, so it can be read to its end after it was renamed or
 * deleted. If it is truncated or overwritten, it stops and says so.
 */
import { returnBytes, takeBytes } from "../../base/byte_pool.ts";
import { systemClock } from "../../base/clock.ts";
import { DamagedFile, type InputFormat } from "../shared/formats/format.ts";
import { binarySampleBytes, readChunkBytes } from "../shared/formats/limits.ts";
import { readWholeFile } from "../shared/formats/whole_file.ts";
import type { ReadRows } from "../shared/contract/contract.ts";
import { fileQuietMs, fileReadBytes, lastRowQuietMs } from "./limits.ts";
import { streams } from "./container_line.ts";
import { ContentCheck } from "./content_check.ts";
import { hasSum } from "./content_sum.ts";
import { type FileSettings, sourceFormat } from "./definition.ts";
import { readAt } from "./disk.ts";
import {
  compressionOfFile,
  isUnpacked,
  packedChecksum,
  skipsPacked,
} from "./file_copy.ts";
import {
  type Bookmark,
  bookmarkText,
  type FileNotes,
  type FileTimes,
  firstBookmark,
  timesOf,
  versionOf,
} from "./file_cursor.ts";
import { type FileContext, FilePass } from "./file_pass.ts";
import { endsWithWholeRow, isQuietEnough, startAt } from "./last_row.ts";
import type { FoundFile } from "./listing.ts";
import { firstLines, skipping, withLastCursor } from "./rotated_events.ts";

/** The source's cursor without the bookmark of this file. */
type OtherBookmarks = string;

/** A skipped file has no last line, so `start` of its bookmark is free to keep `mayBeUnread`. */
const unreadMark = 1;

export class OpenFile {
  readonly handle: Deno.FsFile;
  readonly found: FoundFile;
  /** True while a writer may append to the file. */
  mayGrow: boolean;
  /** True if the file counts as quiet since its own time, and not since the source found it. */
  countsAge = false;
  /** True if the file no longer has what was read. */
  isOverwritten = false;
  /** True for a compressed file that `follow` does not read, or not yet. */
  isSkipped: boolean;
  /** For such a file: false if another file had its content, or if the source has started after it. */
  mayBeUnread: boolean;
  /** True if a dead letter without the bytes stands for the rest of the file. */
  isDamaged = false;
  readonly #options: FileSettings;
  readonly #context: FileContext;
  readonly #format: InputFormat;
  #pass: FilePass;
  #check: ContentCheck;
  /** The size and the times of the file at the last read, and when they changed. */
  #version = "";
  #changedMs = 0;
  /** How old the content was when the source found the file. */
  #ageMs = 0;
  #size: number | undefined;
  #hasGrown = false;
  /** The version whose last row was found to be incomplete. */
  #cutVersion = "";
  /** True for a compressed file that `follow` is about to read. */
  #isWanted = false;
  #hasWarned = false;
  #isBehind: boolean;
  #times: FileTimes;

  constructor(
    file: Deno.FsFile,
    found: FoundFile,
    from: Bookmark | undefined,
    context: FileContext,
  ) {
    const { options } = this.#context = context;
    this.handle = file;
    this.found = found;
    this.#options = options;
    this.#format = sourceFormat(options, found.path);
    const bookmark = from ?? firstBookmark(found.id);
    this.isSkipped = skipsPacked(bookmark, options) &&
      !!compressionOfFile(file);
    const isOverwritten = bookmark.isOwed && bookmark.generation > 0;
    this.mayBeUnread = !from || from.start === unreadMark || isOverwritten;
    this.mayGrow = options.follow && bookmark.isOwed;
    this.#isBehind = from ? from.isOwed : found.size > 0;
    const modifiedMs = bookmark.modifiedMs || found.modifiedMs;
    this.#times = { modifiedMs, changedMs: bookmark.changedMs };
    this.#check = new ContentCheck(file, bookmark);
    this.#pass = this.#newPass(bookmark);
  }

  get bookmark(): Bookmark {
    const bookmark = this.#pass.bookmark(this.#notes());
    const isJudged = this.isSkipped || this.#isWanted;
    if (!isJudged || bookmark.byte > 0) return bookmark;
    return { ...bookmark, start: this.mayBeUnread ? unreadMark : 0 };
  }

  /** Those of the bookmark, which costs far more to make. */
  get times(): FileTimes {
    return this.#times;
  }

  /** The size at the last read. */
  get size(): number {
    return this.#size ?? 0;
  }

  get hasUnfinishedRow(): boolean {
    return !this.isOverwritten && this.#pass.reader.hasUnfinishedRow;
  }

  get hasUnreadBytes(): boolean {
    return this.#isBehind || this.#pass.reader.hasUnfinishedRow;
  }

  /** True if an event of several lines waits for its timeout. */
  get hasOpenEvent(): boolean {
    return !this.isOverwritten && !!this.#pass.events?.hasOpenEvent;
  }

  get isUnread(): boolean {
    return this.size === 0 && this.#pass.from.line === 0;
  }

  get hasGrown(): boolean {
    return this.#hasGrown;
  }

  /** True if the source must look at the content, even if the file keeps its size and its times. */
  get needsCheck(): boolean {
    return this.#check.isDue || this.isSkipped && this.mayBeUnread;
  }

  /** The next read takes this compressed file from its bookmark. */
  stopSkipping(): void {
    this.isSkipped = false;
    this.#isWanted = true;
    this.#isBehind = true;
    this.#version = "";
  }

  /** Time since the file was written, renamed or deleted. */
  quietMs(nowMs: number): number {
    return nowMs - this.#changedMs;
  }

  /** True if the source has taken all that it will take of this content. */
  isAtRest(nowMs: number): boolean {
    if (this.#isBehind || this.#size === undefined) return false;
    if (this.isSkipped && this.mayBeUnread) return false;
    if (!this.hasUnfinishedRow) return true;
    const { follow, last_line_after: givenMs } = this.#options;
    if (!follow || givenMs !== undefined) return false;
    return this.#cutVersion === this.#version &&
      this.quietMs(nowMs) >= lastRowQuietMs;
  }

  /** Sets and returns `isOverwritten`. An error is left to the next read. */
  async checkOverwritten(): Promise<boolean> {
    return this.isOverwritten ||= await this.#hasOtherContent().catch(() =>
      false
    );
  }

  async #hasOtherContent(): Promise<boolean> {
    const info = this.handle.statSync(), check = this.#check;
    if (versionOf(info) === this.#version && !check.isDue) return false;
    const { bookmark } = this;
    if (compressionOfFile(this.handle)) {
      if (bookmark.byte === 0 || this.isSkipped) return false;
      if (bookmark.checksum !== packedChecksum(this.handle)) {
        // A writer can add members, and the earlier bytes then stay.
        const mayGoOn = this.#options.follow && bookmark.summed > 0;
        return !(mayGoOn && await hasSum(this.handle, bookmark));
      }
    } else if (!this.#hasSameContent()) return true;
    const isUrgent = this.#size === undefined && !this.#options.follow;
    return await check.isEdited(info, bookmark, isUrgent);
  }

  /** Yields the new records up to the present end, so a busy file does not hold up the others. */
  async *read(
    nowMs: number,
    others: OtherBookmarks,
  ): AsyncGenerator<ReadRows> {
    const info = this.handle.statSync();
    if (versionOf(info) === this.#version) this.#warnOfLastLine(nowMs);
    else yield* this.#readNew(info, nowMs, others);
    while (
      !this.isOverwritten && this.#pass.dropsQuote(nowMs, this.quietMs(nowMs))
    ) {
      yield* this.#readPlain(this.size, others);
    }
    if (this.#pass.events && !this.isOverwritten) {
      this.#pass.events.flush(nowMs, this.countsAge ? this.#ageMs : 0);
      yield* this.#take(others);
    }
  }

  /** Reads the rest of a rotated log, and ends its open events in the next file. `rest` names neither file. */
  async *readBefore(
    next: OpenFile,
    nowMs: number,
    rest: OtherBookmarks,
  ): AsyncGenerator<ReadRows> {
    const others = () => rest + bookmarkText(next.bookmark);
    // Bytes in the next file show that the writer has left this one, so that look comes first.
    const hasRest = next.isUnread && next.handle.statSync().size > 0 &&
      !compressionOfFile(next.handle);
    const info = this.handle.statSync();
    if (versionOf(info) !== this.#version) {
      yield* this.#readNew(info, nowMs, others());
    }
    const { isInLine } = startAt(this.handle, { byte: this.size, line: 0 });
    if (!hasRest || isInLine || this.isOverwritten) return;
    const events = this.#pass.events!;
    for (const stream of streams.keys()) {
      const lines = firstLines(next.handle, next.#check, this.#options, events);
      const byte = events.endWith(stream, lines);
      const [records] = this.#take(others());
      if (byte > 0) {
        next.#pass = next.#newPass(skipping(next.bookmark, stream, byte));
      }
      const cursor = others() + bookmarkText(this.bookmark);
      if (records) yield withLastCursor(records, cursor);
    }
  }

  async *#readNew(
    info: Deno.FileInfo,
    nowMs: number,
    others: OtherBookmarks,
  ): AsyncGenerator<ReadRows> {
    const { size } = info;
    if (await this.checkOverwritten()) return;
    await this.#pass.records.describeFolders(this.#format);
    this.#version = versionOf(info);
    this.#times = timesOf(info);
    this.#isBehind = true;
    this.#changedMs = nowMs;
    this.#hasGrown ||= size !== (this.#size ?? size);
    this.#size = size;
    this.#ageMs = Math.max(0, systemClock.nowMs() - this.#times.modifiedMs);
    if (this.countsAge) this.#changedMs -= this.#ageMs;
    try {
      yield* this.#readContent(size, others);
    } catch (error) {
      // The bookmark is after these records already.
      yield* this.#take(others);
      throw error;
    }
    this.#isBehind = this.isOverwritten;
  }

  #warnOfLastLine(nowMs: number): void {
    if (this.#hasWarned || this.#pass.events?.hasUnfinishedRow) return;
    if (this.hasUnfinishedRow && this.quietMs(nowMs) >= fileQuietMs) {
      this.#hasWarned = true;
      this.#context.stage.log.warn(
        'Last line waits for its end: see "last_line_after"',
        { file: this.found.path },
      );
    }
  }

  async *#readContent(
    size: number,
    others: OtherBookmarks,
  ): AsyncGenerator<ReadRows> {
    if (isUnpacked(this.handle, this.bookmark)) {
      return yield* this.#readCompressed(others);
    }
    try {
      this.#pass.reader.requireText(readAt(this.handle, 0, binarySampleBytes));
    } catch (error) {
      if (!(error instanceof DamagedFile)) throw error;
      return yield* this.#refuse(error.message, others);
    }
    // The first cursors had no sum.
    const isWhole = !this.#options.follow && this.#options.start !== "end";
    if (isWhole) await this.#check.extend(this.bookmark.byte);
    yield* this.#readPlain(size, others);
  }

  /** True if the writer seems to be done, so that a last row without a line end can be taken. */
  async looksFinished(nowMs: number): Promise<boolean> {
    const { follow, last_line_after: givenMs } = this.#options;
    const quietMs = this.quietMs(nowMs);
    if (!follow) {
      // A large file can have grown while it was read.
      return this.handle.statSync().size === this.#size &&
        isQuietEnough(this, quietMs, this.#ageMs, givenMs);
    }
    if (givenMs !== undefined) {
      return quietMs >= givenMs && !this.hasOpenEvent &&
        !this.#pass.reader.openQuote;
    }
    if (quietMs < lastRowQuietMs || this.#cutVersion === this.#version) {
      return false;
    }
    this.#cutVersion = this.#version;
    const isUntouched = !this.#hasGrown && this.#pass.from.byte === 0;
    if (await endsWithWholeRow(this, this.#options, isUntouched)) return true;
    this.#warnOfLastLine(nowMs);
    return false;
  }

  /** Yields one unreadable record for the whole file. A bookmark with a line and no byte says so. */
  *#refuse(fault: string, others: OtherBookmarks): Generator<ReadRows> {
    const { id, generation, byte, line } = this.bookmark;
    this.isDamaged = true;
    if (byte === 0 && line > 0) return;
    const next = firstBookmark(id, generation + 1);
    const refused = { ...next, ...this.#times, line: 1 };
    this.#check = new ContentCheck(this.handle, refused);
    this.#pass = this.#newPass(refused);
    const cursor = others + bookmarkText(refused);
    yield this.#pass.records.damaged(fault, `${id}:${generation}`, cursor);
  }

  /** Yields the records that wait for a line end or a closing quote. */
  async *finish(others: OtherBookmarks): AsyncGenerator<ReadRows> {
    const { reader } = this.#pass, end = reader.nextByte;
    for (reader.finish(); reader.nextByte < end; reader.finish()) {
      yield* this.#readPlain(end, others);
      if (this.isOverwritten || reader.nextByte > end) return;
    }
    yield* this.#take(others);
  }

  close(): void {
    this.handle.close();
  }

  async *#readPlain(
    size: number,
    others: OtherBookmarks,
  ): AsyncGenerator<ReadRows> {
    const buffer = takeBytes(fileReadBytes);
    do {
      const { reader, records } = this.#pass;
      const start = this.handle.seekSync(reader.nextByte, Deno.SeekMode.Start);
      const length = size - start <= readChunkBytes
        ? this.handle.readSync(buffer)
        : await this.handle.read(buffer);
      // The check follows the read, so it notices a chunk that belongs to new content.
      if (!this.#hasSameContent()) {
        this.isOverwritten = true;
        break;
      }
      records.reached(start);
      if (!length) break;
      this.#check.add(buffer.subarray(0, length), start);
      for (const _ of reader.steps(buffer.subarray(0, length), start)) {
        records.reached(reader.nextByte);
        if (records.isFull) yield* this.#take(others);
      }
    } while (this.#pass.reader.nextByte < size);
    returnBytes(buffer);
    yield* this.#take(others);
  }

  async *#readCompressed(
    others: OtherBookmarks,
  ): AsyncGenerator<ReadRows> {
    this.isSkipped ||= !this.#isWanted &&
      skipsPacked(this.#pass.from, this.#options);
    if (this.isSkipped) return;
    const checksum = packedChecksum(this.handle), before = this.bookmark;
    const isLonger = before.byte > 0 && before.checksum !== checksum;
    if (isLonger && this.#options.follow && !this.#isWanted) {
      this.isSkipped = this.mayBeUnread = true;
      return;
    }
    await this.#check.extend(this.size, before.byte === 0);
    const { reader, records } = this.#pass = this.#newPass(
      this.bookmark,
      checksum,
    );
    const steps = readWholeFile(
      reader,
      (byte) => readAt(this.handle, byte, readChunkBytes),
      records.reached,
    );
    try {
      for await (const _ of steps) {
        if (records.isFull) yield* this.#take(others);
      }
      yield* this.#take(others);
    } catch (error) {
      if (!(error instanceof DamagedFile)) throw error;
      this.isDamaged = true;
      yield* this.#take(others);
      const key = `${this.bookmark.id}:${checksum}`;
      const cursor = others + bookmarkText(this.bookmark);
      yield records.damaged(error.message, key, cursor);
    }
    // `finish` must not make a record of the half line before the damage.
    this.#pass = this.#newPass(this.bookmark);
    this.#isWanted &&= this.bookmark.byte === 0;
  }

  #hasSameContent(): boolean {
    return this.#check.holds(this.bookmark, this.#pass.reader.nextByte);
  }

  #notes(): FileNotes {
    return {
      isOwed: !this.isSkipped && (this.mayGrow || this.hasUnreadBytes),
      ...this.#times,
      summed: this.#check.summed,
      sum: this.#check.sum,
    };
  }

  #take(others: OtherBookmarks): readonly ReadRows[] {
    return this.#pass.take(others, { ...this.#notes(), isOwed: true });
  }

  /** All rows of a compressed file have the checksum of the whole file. */
  #newPass(from: Bookmark, ofWholeFile?: number): FilePass {
    return new FilePass(from, {
      path: this.found.path,
      format: this.#format,
      ...this.#context,
      plain: ofWholeFile === undefined ? this.handle : undefined,
      checksumOf: (end) => ofWholeFile ?? this.#check.checksumOf(end),
    });
  }
}
