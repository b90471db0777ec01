/**
 * One file of a `file` source in a binary format. In its bookmark, `byte` and `line` count rows,
 * `checksum` is that of the format, and `start` is the size of the file once all of it is reported.
 * `checked` is 1 if the file is damaged, or may have data that is in no record. Zips have their own positions.
 */
import { systemClock } from "../../base/clock.ts";
import { nextTurn } from "../../base/pause.ts";
import {
  type BinaryInput,
  binaryNameOf,
  binaryReader,
  CutFile,
  type ReaderName,
} from "../shared/formats/binary_format.ts";
import { DamagedFile } from "../shared/formats/format.ts";
import { binarySampleBytes, readChunkBytes } from "../shared/formats/limits.ts";
import type { ReadRows } from "../shared/contract/contract.ts";
import { FileRecords } from "../shared/files/file_records.ts";
import { ContentSum } from "./content_sum.ts";
import { readAt } from "./disk.ts";
import {
  type Bookmark,
  bookmarkText,
  firstBookmark,
  timesOf,
  versionOf,
} from "./file_cursor.ts";
import type { FileContext } from "./file_pass.ts";
import { isQuietEnough } from "./last_row.ts";
import { fileQuietMs } from "./limits.ts";
import type { FoundFile } from "./listing.ts";
import { OpenFile } from "./open_file.ts";

/** `OpenFile` describes the members. */
export type SourceFile = Omit<
  OpenFile,
  "isUnread" | "mayBeUnread" | "readBefore" | "stopSkipping"
>;

/** A file that was refused as binary stays refused until it is written again, so no old rows arrive late. */
export function sourceFile(
  file: Deno.FsFile,
  found: FoundFile,
  from: Bookmark | undefined,
  context: FileContext,
): SourceFile {
  const start = readAt(file, 0, binarySampleBytes);
  const name = binaryNameOf(start, found.path, context.options);
  return name === undefined || from?.byte === 0 && from.line > 0
    ? new OpenFile(file, found, from, context)
    : new OpenBinaryFile(file, found, from, { name, ...context });
}

interface Settings extends FileContext {
  readonly name: ReaderName;
}

class OpenBinaryFile implements SourceFile {
  readonly handle: Deno.FsFile;
  readonly found: FoundFile;
  readonly isSkipped = false;
  readonly hasOpenEvent = false;
  mayGrow = false;
  countsAge = false;
  isOverwritten = false;
  hasGrown = false;
  bookmark: Bookmark;
  size = 0;
  readonly #settings: Settings;
  readonly #sum: ContentSum;
  /** The size and the times of the file at the last read, and when they changed. */
  #version = "";
  #changedMs = 0;
  #ageMs = 0;
  /** Says where the file ends too early, until that is reported or the rest has come. */
  #cut: string | undefined;

  constructor(
    file: Deno.FsFile,
    found: FoundFile,
    from: Bookmark | undefined,
    settings: Settings,
  ) {
    this.handle = file;
    this.found = found;
    this.#settings = settings;
    this.bookmark = {
      ...from ?? { ...firstBookmark(found.id), isOwed: found.size > 0 },
      partition: settings.partition,
    };
    this.#sum = new ContentSum(file, this.bookmark);
  }

  get hasUnfinishedRow(): boolean {
    return !this.isOverwritten && this.#cut !== undefined;
  }

  get times(): SourceFile["times"] {
    return this.bookmark;
  }

  get isDamaged(): boolean {
    return this.bookmark.checked === 1;
  }

  get hasUnreadBytes(): boolean {
    return this.bookmark.isOwed;
  }

  get needsCheck(): boolean {
    return this.#sum.isDue;
  }

  quietMs(nowMs: number): number {
    return nowMs - this.#changedMs;
  }

  isAtRest(): boolean {
    return this.#version !== "" && !this.hasUnreadBytes;
  }

  async checkOverwritten(): Promise<boolean> {
    return this.isOverwritten ||= await this.#hasOtherContent();
  }

  async #hasOtherContent(): Promise<boolean> {
    const info = this.handle.statSync(), { bookmark } = this;
    if (versionOf(info) === this.#version && !this.#sum.isDue) return false;
    const { name, options } = this.#settings, { byte, start } = bookmark;
    const head = readAt(this.handle, 0, binarySampleBytes);
    if (info.size < start) return true;
    if (binaryNameOf(head, this.found.path, options) !== name) return true;
    if (byte === 0) return false;
    if (await this.#checksum(info.size) !== bookmark.checksum) return true;
    return await this.#sum.isEdited(info, bookmark, this.#version === "");
  }

  /**
   * A stored bookmark can lack the sum, and its checksum misses the middle of a large file. A correction
   * seldom keeps both the size and that checksum, so the file counts as touched. It is never deleted.
   */
  #doubtTouch(info: Deno.FileInfo): void {
    const { byte, summed, modifiedMs, start } = this.bookmark;
    const hasGrown = start > 0 && info.size > start;
    if (byte === 0 || summed > 0 || info.size <= readChunkBytes) return;
    if (hasGrown || timesOf(info).modifiedMs === modifiedMs) return;
    this.bookmark = { ...this.bookmark, checked: 1 };
    this.#settings.stage.log.warn(
      "File with a new time not read again: it looks unchanged, but the cursor has no checksum of its middle. " +
        "If you have corrected the file, load a copy under another name",
      { file: this.found.path },
    );
  }

  async *read(nowMs: number, others: string): AsyncGenerator<ReadRows> {
    const info = this.handle.statSync(), { size } = info;
    if (versionOf(info) === this.#version) return;
    if (await this.checkOverwritten()) return;
    this.#doubtTouch(info);
    const times = timesOf(info), before = this.bookmark;
    this.hasGrown ||= this.#version !== "" && size !== this.size;
    [this.#version, this.size, this.#cut] = [versionOf(info), size, undefined];
    this.#ageMs = Math.max(0, systemClock.nowMs() - times.modifiedMs);
    this.#changedMs = nowMs - (this.countsAge ? this.#ageMs : 0);
    const isUnread = before.byte === 0;
    const isReported = size === before.start &&
      (!isUnread || times.modifiedMs === before.modifiedMs);
    const checksum = isReported ? before.checksum : await this.#checksum(size);
    // A file without a row may be arriving, and each poll would sum it from its start.
    const isArriving = isUnread && checksum === 0;
    const end = isArriving || this.#settings.stage.run?.isSample ? 0 : size;
    await this.#sum.extend(end, isUnread && !isReported);
    const { summed, sum } = this.#sum;
    this.bookmark = { ...before, ...times, summed, sum };
    if (isReported) return this.#settings.stage.run?.input.skip(size);
    this.bookmark = {
      ...this.bookmark,
      checksum,
      start: 0,
      checked: before.isOwed ? before.checked : 0,
      isOwed: true,
    };
    try {
      if (size > 0) yield* this.#rows(others);
      this.#end();
    } catch (error) {
      if (!(error instanceof DamagedFile)) throw error;
      if (await this.checkOverwritten()) return;
      this.#cut = error.message;
      if (!(error instanceof CutFile)) yield* this.finish(others);
    }
  }

  looksFinished(nowMs: number): Promise<boolean> {
    const { follow, last_line_after: givenMs } = this.#settings.options;
    const quietMs = this.quietMs(nowMs);
    const isQuiet = follow
      ? quietMs >= (givenMs ?? fileQuietMs)
      : isQuietEnough(this, quietMs, this.#ageMs, givenMs);
    return Promise.resolve(
      isQuiet && this.handle.statSync().size === this.size,
    );
  }

  /** Yields one unreadable record that stands for the rest of the file. */
  async *finish(others: string): AsyncGenerator<ReadRows> {
    const fault = this.#cut!;
    this.#end();
    this.bookmark = { ...this.bookmark, checked: 1 };
    const { id, generation, byte } = this.bookmark;
    const key = `${id}:${generation}:${byte}:damaged`;
    const cursor = others + bookmarkText(this.bookmark);
    yield this.#records().damaged(fault, key, cursor);
  }

  close(): void {
    this.handle.close();
  }

  async *#rows(others: string): AsyncGenerator<ReadRows> {
    const format = await binaryReader(this.#settings.name);
    const from = this.bookmark, records = this.#records();
    const input = { ...this.#input(this.size), reached: records.reached };
    const take = (): readonly ReadRows[] => {
      const { byte, line } = records.last ?? from;
      const checked = records.mustKeepFile ? 1 : from.checked;
      this.bookmark = { ...from, byte, line, checked };
      return records.take(({ byte, line }) =>
        others + bookmarkText({ ...from, byte, line, checked })
      );
    };
    try {
      const steps = format.read(input, records, from.byte, {
        line: from.line,
        options: this.#settings.options,
      });
      for await (const _ of steps) if (records.isFull) yield* take();
    } catch (error) {
      yield* take();
      throw error;
    }
    yield* take();
  }

  #end(): void {
    this.#cut = undefined;
    this.bookmark = { ...this.bookmark, start: this.size, isOwed: false };
  }

  #records(): FileRecords {
    const { id, generation, checksum, origin } = this.bookmark;
    const { options, stage, folders } = this.#settings;
    const name = origin ?? `${id}:${generation}`;
    const keys = { name, checksumOf: () => checksum };
    return new FileRecords(
      this.found.path,
      options,
      keys,
      stage,
      folders,
    );
  }

  /** Zero for a file that has no row yet. */
  async #checksum(size: number): Promise<number> {
    const format = await binaryReader(this.#settings.name);
    return await format.checksum(this.#input(size)).catch((error) => {
      if (error instanceof DamagedFile) return 0;
      throw error;
    });
  }

  #input(size: number): BinaryInput {
    return {
      size,
      // A resume can pass gigabytes without a row, and other stages share the thread.
      readAt: (byte, length) =>
        nextTurn().then(() => readAt(this.handle, byte, length)),
    };
  }
}
