/**
 * Reads the files of a `file` source in turn, and makes its cursors. The open files and the cursor
 * are bounded: if too many files match, the source opens them in steps and closes finished files.
 */
import { messageOf } from "../../base/errors.ts";
import { advised, allowNoFiles } from "../../base/problem.ts";
import type {
  ReadRows,
  ReadStart,
  SourceEvent,
  StageContext,
} from "../shared/contract/contract.ts";
import {
  fileAwayMs,
  fileFaultsLoggedMax,
  fileQuietMs,
  filesPerStep,
  openFilesMax,
  pollMsPerFile,
  pollMsPerName,
  pollMsPerSubfolder,
} from "./limits.ts";
import { type FileSettings, hasEvents } from "./definition.ts";
import { DoneFiles } from "./done_files.ts";
import { bookmarkText, cursorStart, timesOf } from "./file_cursor.ts";
import { FileFinder } from "./file_finder.ts";
import { hasIdentity } from "./file_identity.ts";
import { joinSmall } from "./joined_records.ts";
import { failOn, type FoundFile, inTurns } from "./listing.ts";
import type { SourceFile } from "./open_binary_file.ts";
import { OpenFile } from "./open_file.ts";
import { rotatedPairs } from "./rotated_events.ts";
import { requireNoneReplaced } from "./second_reads.ts";
import { SkippedArchives } from "./skipped_archives.ts";

/** An idle source lists its folder at least this often, because some file systems keep no time for a folder. */
export const fileScanMsMax = 10_000;
/** After a search for the writers of files, the source rests for so many times as long. */
const restPerWriterSearch = 4;

export class FileSet implements Disposable {
  readonly #options: FileSettings;
  readonly #stage: StageContext;
  readonly #files: FileFinder;
  readonly #archives: SkippedArchives;
  /** Absent without `when_done`. */
  readonly #done: DoneFiles | undefined;
  readonly #until: ReadStart["until"];
  /** True from the end of a scan to the end of its read. */
  #isReading = false;
  #lastReadMs = -Infinity;
  #lastScanMs = -Infinity;
  /** The first read after the first one. Events of several lines wait from then on. */
  #secondReadMs: number | undefined;
  #lastCursor: string;
  /** The waiting files of the last scan that were not yet tried. Undefined before the first scan. */
  #untried: string[] | undefined;
  /** Without `follow`: the open files that are read to their end. */
  readonly #ended = new WeakSet<SourceFile>();
  #loggedFaults: ReadonlyMap<string, string> = new Map();
  #faultCount = 0;

  constructor(
    options: FileSettings,
    cursor: string,
    stage: StageContext,
    until?: ReadStart["until"],
  ) {
    this.#until = until;
    this.#options = options;
    this.#stage = stage;
    this.#files = new FileFinder(options, cursor, stage);
    this.#archives = new SkippedArchives(stage.log, this.#files.parked.keys());
    this.#done = options.when_done && new DoneFiles(options, cursor, stage);
    this.#lastCursor = cursor || cursorStart(options);
  }

  /** The time that the source should leave to others between two looks at its files. */
  get restMs(): number {
    const { open, matching, subfolderCount } = this.#files;
    const names = matching.size + (this.#done?.removed.count ?? 0);
    return open.size * pollMsPerFile + names * pollMsPerName +
      subfolderCount * pollMsPerSubfolder +
      (this.#done?.writers.searchMs ?? 0) * restPerWriterSearch;
  }

  /** True if the next read has files to open, and needs no pause. */
  get hasBacklog(): boolean {
    return !!this.#untried?.length && this.#files.open.size < openFilesMax;
  }

  /** True if the source reads its files once, and has read them all. */
  get isDone(): boolean {
    const { open, waiting, faults } = this.#files;
    return !this.#options.follow && waiting.size + faults.size === 0 &&
      this.#done?.waitMs === undefined &&
      open.values().every((file) => this.#ended.has(file));
  }

  /** True while the source waits for late lines in removed files. */
  get watchesRemoved(): boolean {
    return !!this.#done?.removed.count;
  }

  /** True if each file was read to its present end, or cannot be read. */
  get isAtEnd(): boolean {
    const { open, waiting, faults } = this.#files;
    const { follow, multiline } = this.#options;
    // A busy log always has an open event, so the wait has an end.
    const waitsForEvents = this.#lastReadMs - (this.#secondReadMs ?? Infinity) <
      (multiline?.timeout ?? 0);
    return waiting.values().every(({ path }) => faults.has(path)) &&
      open.values().every((file) =>
        follow
          ? !file.isOverwritten && !(waitsForEvents && file.hasOpenEvent)
          : this.#ended.has(file)
      );
  }

  /** The last event of a read with `until`. Throws if a file cannot be read. */
  end(): SourceEvent {
    if (this.skipped) throw new Error(this.skipped);
    for (const file of this.#files.open.values()) {
      if (!file.hasUnfinishedRow) continue;
      this.#stage.log.warn(
        'Last line has no end yet, and is left for a later run: see "last_line_after"',
        { file: file.found.path },
      );
    }
    return { kind: "end" };
  }

  /** The cluster has stored this cursor. */
  stored(cursor: string): void {
    if (this.#done) this.#done.stored = cursor;
  }

  /** Removes the files after the last cursor of a read with `until` is stored. Throws if it cannot. */
  async removeLast(start: ReadStart): Promise<void> {
    const { open, matching } = this.#files;
    await this.#done?.removeLast(open, matching, start);
  }

  /** Describes the files that cannot be read or removed now. */
  get skipped(): string | undefined {
    const [first] = this.#loggedFaults;
    if (first === undefined) return this.#done?.fault;
    return `Files skipped: ${this.#faultCount}. Cannot read ${
      JSON.stringify(first[0])
    }: ${first[1]}`;
  }

  /** Looks for new files, and yields the new records of all files. */
  async *read(nowMs: number): AsyncGenerator<SourceEvent> {
    const files = this.#files;
    if (this.#untried === undefined) await this.#done?.recover();
    this.#done?.writers.expire();
    const gap = this.#done?.removed.reopenGrown(files.open, nowMs);
    if (gap) yield gap;
    if (this.#needsScan) {
      this.#lastScanMs = nowMs;
      yield* files.scan(
        nowMs - this.#lastReadMs > fileAwayMs + 2 * this.restMs,
      );
      if (this.#untried === undefined) {
        const cursor = this.#lastCursor;
        await requireNoneReplaced(this.#options, this.#stage, cursor, files);
      }
      this.#untried = [...files.waiting.keys()].reverse();
      this.#stage.run?.input.expect(
        [
          ...files.waiting.values(),
          ...files.open.values().map((it) => it.found),
        ].reduce((sum, { size }) => sum + size, 0),
      );
    }
    if (this.#lastReadMs > -Infinity) this.#secondReadMs ??= nowMs;
    this.#lastReadMs = nowMs;
    if (files.isCrowded) this.#closeOldest(nowMs);
    await this.#openNext();
    await this.#archives.look(files, nowMs);
    this.#isReading = true;
    for await (const event of joinSmall(this.#readOpen(nowMs))) {
      this.#lastCursor = event.cursorAfter(event.batch.count - 1);
      yield event;
    }
    await this.#done?.remove(files.open, files.matching, nowMs);
    const cursor = this.#cursorStart() +
      bookmarkTexts(files.open.values()).join("");
    if (cursor !== this.#lastCursor) {
      yield { kind: "progress", cursor: this.#lastCursor = cursor };
    }
    this.#isReading = false;
    this.#reportFaults();
  }

  /**
   * True if a read would find nothing. It asks only for the times of the folders and of the open files, and for
   * the names each `fileScanMsMax`. That costs far less than a read. In doubt, it returns false.
   */
  looksUnchanged(nowMs: number): boolean {
    const { open, matching, waiting, faults } = this.#files;
    try {
      if (
        waiting.size + faults.size > 0 || open.size !== matching.size ||
        this.#done?.waitMs !== undefined || !this.#files.hasSameNames ||
        this.#done?.removed.hasGrown
      ) return false;
      for (const [id, file] of open) {
        const found = matching.get(id);
        if (!found || file.isOverwritten) return false;
        if (file.hasUnreadBytes || hasChanged(file, found)) return false;
      }
      if (nowMs - this.#lastScanMs >= fileScanMsMax) {
        if (this.#hasTimedWork || !this.#files.trySkipScan()) return false;
        this.#lastScanMs = nowMs;
      }
    } catch {
      // The read reports the error.
      return false;
    }
    this.#lastReadMs = nowMs;
    return true;
  }

  /** Opens new files while backpressure holds up a read, so that a rotation cannot take them away. */
  async holdNewFiles(): Promise<void> {
    if (this.#isReading) await this.#files.hold(() => this.#isReading);
  }

  [Symbol.dispose](): void {
    this.#isReading = false;
    this.#files[Symbol.dispose]();
    this.#done?.removed[Symbol.dispose]();
  }

  /** True if a read can have work although no file and no name has changed. */
  get #hasTimedWork(): boolean {
    const { open, lake } = this.#files;
    return !this.#options.follow || !!this.#done || lake.hasLogs ||
      open.values().some((file) => file.needsCheck);
  }

  get #needsScan(): boolean {
    const { open, waiting, faults } = this.#files;
    if (this.#untried === undefined) return true;
    if (open.values().some((file) => file.isOverwritten)) return true;
    return !this.hasBacklog &&
      (this.#options.follow || waiting.size + faults.size > 0);
  }

  async *#readOpen(nowMs: number): AsyncGenerator<ReadRows> {
    const { follow } = this.#options;
    const { open, matching } = this.#files;
    if (hasEvents(this.#options)) yield* this.#readRotated(nowMs);
    // A cursor names all files. Sliced and added texts share their memory.
    const texts = bookmarkTexts(open.values());
    let before = this.#cursorStart(), after = texts.join(""), at = 0;
    for await (const [id, file] of inTurns(open)) {
      after = after.slice(texts[at++]!.length);
      const others = before + after;
      // The source itself removes the files of a drop folder, which must be no gap after a crash.
      file.mayGrow = follow && !this.#done && this.#files.isLive(id);
      const isLate = this.#done?.removed.late.has(file);
      if (isLate) this.#ended.delete(file);
      let isOver = false;
      try {
        if (!this.#ended.has(file)) yield* file.read(nowMs, others);
        isOver = follow && !matching.has(id) && !file.isOverwritten &&
          file.quietMs(nowMs) >= fileQuietMs;
        if (
          file.hasUnfinishedRow && (isOver || await file.looksFinished(nowMs))
        ) {
          if (await this.#leavesLastRow(file)) this.#ended.add(file);
          else yield* file.finish(others);
        }
        if (!follow && !file.hasUnreadBytes) this.#ended.add(file);
        // The wait for a file that does not grow is short, so the files keep their order.
        else if (!follow && !file.hasGrown && !this.#ended.has(file)) return;
      } catch (error) {
        this.#setAside(file, error);
        before += bookmarkText(file.bookmark);
        continue;
      }
      if (isLate && !file.hasUnreadBytes && !file.isOverwritten) {
        open.delete(id);
        this.#done!.removed.add(file, nowMs);
      } else if (isOver) {
        this.#archives.remember(file);
        this.#files.close(file);
      } else before += bookmarkText(file.bookmark);
    }
  }

  /** Joins the events that a rotation has cut. It must come before the first read of the next file. */
  async *#readRotated(nowMs: number): AsyncGenerator<ReadRows> {
    const files = this.#files, all = [...files.open.values()];
    const pairs = new Map(rotatedPairs(
      all.filter((file) => file instanceof OpenFile),
      ({ found }) => files.isLive(found.id),
    ));
    if (pairs.size === 0) return;
    const paired = new Set([...pairs].flat());
    const texts = bookmarkTexts(paired);
    const unpaired = new Set(all).difference(paired);
    let before = this.#cursorStart() + bookmarkTexts(unpaired).join("");
    let after = texts.join(""), at = 0;
    for await (const old of inTurns(paired)) {
      after = after.slice(texts[at++]!.length);
      const next = pairs.get(old);
      if (next && !this.#ended.has(old)) {
        const others = before + after.slice(texts[at]!.length);
        try {
          yield* old.readBefore(next, nowMs, others);
        } catch (error) {
          this.#setAside(old, error);
        }
      }
      before += bookmarkText(old.bookmark);
    }
  }

  /** A single pass over a drop folder leaves half a row to a later pass, if its writer is still there. */
  async #leavesLastRow(file: SourceFile): Promise<boolean> {
    const { follow, last_line_after } = this.#options;
    return !follow && last_line_after === undefined &&
      !!await this.#done?.hasWriter(file);
  }

  /** The next scan opens the file again, or finds that it is gone. */
  #setAside(file: SourceFile, error: unknown): void {
    const { found, bookmark } = file, files = this.#files;
    files.faults.set(found.path, messageOf(error));
    files.parked.set(found.id, bookmark);
    files.waiting.set(found.id, found);
    files.open.delete(found.id);
    file.close();
  }

  #cursorStart(): string {
    const { closed, parked, waiting, loss } = this.#files;
    return cursorStart(this.#options) + closed.text +
      Array.from(parked.values(), bookmarkText).join("") +
      (loss && waiting.size > 0 ? bookmarkText(loss) : "");
  }

  async #openNext(): Promise<void> {
    const files = this.#files;
    const room = openFilesMax - files.open.size;
    const count = files.isCrowded ? Math.min(filesPerStep, room) : room;
    const ids = count > 0 ? this.#untried!.splice(-count).reverse() : [];
    for await (const id of inTurns(ids)) files.take(files.waiting.get(id)!);
    // A single pass cannot watch a file for a minute.
    if (!this.#options.follow || this.#until === undefined) return;
    for (const file of files.open.values()) file.countsAge = true;
  }

  /** The newest files stay open, because they are the most likely to grow. */
  #closeOldest(nowMs: number): void {
    const { open, closed, matching } = this.#files;
    const read = [...open.values()]
      .filter((file) => matching.has(file.found.id) && file.isAtRest(nowMs))
      .filter((file) => !this.#done?.takes(file, matching.get(file.found.id)!))
      .map((file) => ({ file, bookmark: file.bookmark }))
      .sort((a, b) => a.bookmark.modifiedMs - b.bookmark.modifiedMs);
    const isFull = open.size >= openFilesMax && read.length <= filesPerStep;
    for (
      const { file, bookmark } of isFull ? read : read.slice(0, -filesPerStep)
    ) {
      closed.add(bookmark, file.size);
      open.delete(bookmark.id);
      file.close();
    }
  }

  /** Throws if no file is readable. */
  #reportFaults(): void {
    const { faults, open, closed, matching } = this.#files;
    const { follow, path, require_files } = this.#options;
    if (open.size === 0 && closed.text === "") {
      failOn(faults);
      // For a job that empties a folder, a day without files is no fault.
      const mayBeEmpty = this.#until && require_files !== undefined
        ? !require_files
        : follow || this.#done || this.#until && path.includes("*");
      if (!mayBeEmpty && matching.size === 0) {
        const advice = this.#until && require_files ? allowNoFiles : [];
        throw new Error(advised("no file matches", advice));
      }
    }
    const logged = new Map(faults.entries().take(fileFaultsLoggedMax));
    for (const [file, error] of logged) {
      if (this.#loggedFaults.get(file) === error) continue;
      this.#stage.log.warn("File skipped until it can be read", {
        file,
        error,
        skipped: faults.size,
      });
    }
    this.#loggedFaults = logged;
    this.#faultCount = faults.size;
  }
}

function bookmarkTexts(files: Iterable<SourceFile>): string[] {
  return Array.from(files, ({ bookmark }) => bookmarkText(bookmark));
}

/** Asks by the path. For an open file, Deno's permission check makes a system call for each folder above it. */
function hasChanged({ size, times }: SourceFile, found: FoundFile): boolean {
  const info = Deno.lstatSync(found.real);
  const { modifiedMs, changedMs } = timesOf(info);
  return info.size !== size || modifiedMs !== times.modifiedMs ||
    changedMs !== times.changedMs || !hasIdentity(info, found.id);
}
