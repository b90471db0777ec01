/**
 * Decides which files a `file` source must open, and at which bookmarks. A file is known by its
 * identity, or else by its content. A file that is gone with unread bytes is a gap.
 */
import { messageOf } from "../../base/errors.ts";
import type { ReadEvent, StageContext } from "../shared/contract/contract.ts";
import { reportWarnings } from "../shared/files/listing_warnings.ts";
import { compressionOfName } from "../shared/formats/format.ts";
import { ClosedFiles } from "./closed_files.ts";
import type { FileSettings } from "./definition.ts";
import { isStartOf } from "./file_copy.ts";
import {
  type Bookmark,
  bookmarksOf,
  cursorStart,
  firstBookmark,
  spansOf,
} from "./file_cursor.ts";
import { type Recognizer, recognizer, withoutPath } from "./file_identity.ts";
import { FileLake, type LakeListing } from "./file_lake.ts";
import { openFilesMax } from "./limits.ts";
import {
  failOn,
  filesAround,
  type FoundFile,
  hasSameEntries,
  hasSameNames,
  inTurns,
  type Listing,
  openFound,
} from "./listing.ts";
import { gapOf, overrunGapOf } from "./losses.ts";
import { type SourceFile, sourceFile } from "./open_binary_file.ts";
import { stemOf } from "./path_pattern.ts";
import { type HeldFile, QuickRotations } from "./quick_rotations.ts";
import { reportCut } from "./second_reads.ts";
import {
  type Copy,
  findCopies,
  inRotationOrder,
  missedRotations,
  rotationsInNewFolders,
  stemTest,
  type Trace,
  traceOf,
} from "./rotation.ts";
import { successors } from "./successors.ts";
import { TableFiles } from "./table_files.ts";
import { requireSameFile } from "./twins.ts";

export class FileFinder implements Disposable {
  readonly #options: FileSettings;
  readonly #stage: StageContext;
  readonly lake: FileLake;
  readonly #partitionOf = ({ path }: FoundFile): number =>
    this.lake.partitionOf(path);
  /** By identity, in the order of reading. */
  readonly open = new Map<string, SourceFile>();
  /** The bookmarks of the cursor whose files are not open. */
  readonly parked: Map<string, Bookmark>;
  readonly closed: ClosedFiles;
  /** The files to open, in this order. */
  waiting = new Map<string, FoundFile>();
  /** Stands for the files that a table has lost. A cursor names no waiting file, so it has this until none waits. */
  loss: Bookmark | undefined;
  /** The errors of the files that cannot be opened or read, by their paths. */
  faults = new Map<string, string>();
  /** Files that were opened during a read, so that a rotation cannot take them away. */
  readonly #held = new Map<string, HeldFile>();
  readonly #rotations: QuickRotations;
  /** The matching files of the last scan. */
  matching: Listing["files"] = new Map();
  /** The copies that the last scan has found, by the identities of the lost files. */
  copies: ReadonlyMap<string, Copy> = new Map();
  /** The matching files by their paths without links. */
  #byReal = new Map<string, FoundFile>();
  /** The last listing whose new files are all held. */
  #heldListing: Listing | undefined;
  #scanned: Listing | undefined;
  #isFirstScan = true;
  /** After an edit of `path` or `exclude`, the files of the old path must not count as rotated or lost. */
  readonly isSamePath: boolean;

  constructor(options: FileSettings, cursor: string, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
    this.lake = new FileLake(options, stage, stage.log);
    this.#rotations = new QuickRotations(stage);
    this.parked = bookmarksOf(cursor, options.follow);
    this.closed = new ClosedFiles(spansOf(cursor));
    this.isSamePath = cursor.startsWith(cursorStart(options));
  }

  /** True if not all files can stay open. */
  get isCrowded(): boolean {
    const count = this.open.size + this.waiting.size;
    return Math.max(count, this.matching.size) > openFilesMax;
  }

  /** True if a scan would list the same files as the last one. */
  get hasSameNames(): boolean {
    return hasSameNames(this.#scanned);
  }

  get subfolderCount(): number {
    return (this.#scanned?.folders.length ?? 1) - 1;
  }

  /** True if the file matches, and is no rotation of another file that matches. */
  isLive(id: string): boolean {
    const file = this.matching.get(id);
    return file !== undefined && this.#logOf(file) === undefined;
  }

  /** For files and folders with unchanged times. Returns false if a scan can have work all the same. */
  trySkipScan(): boolean {
    return hasSameEntries(this.#scanned) && this.#rotations.trySkipScan();
  }

  /** `wasAway` is true if files can have grown and been cut since the last read. */
  async *scan(wasAway: boolean): AsyncGenerator<ReadEvent> {
    const { follow, when_done } = this.#options, stage = this.#stage;
    const tables = new TableFiles(this, await this.#listing());
    const listing = this.#scanned = yield* tables.choose(), { files } = listing;
    // If the folder is at fault, its files are not gone.
    if (files.size === 0 && this.open.size === 0) failOn(listing.faults);
    this.matching = files;
    this.#byReal = new Map(files.values().map((file) => [file.real, file]));
    const faultsBefore = this.faults;
    this.faults = new Map(listing.faults);
    for (const [id, { isOwed }] of this.#isFirstScan ? this.parked : []) {
      // A new file with the content of a removed one must not count as its copy.
      const isOver = !this.isSamePath || when_done && !isOwed;
      if (isOver && !files.has(id)) this.parked.delete(id);
    }
    const unnamed = [...files.values()].filter(({ id }) => !this.#isNamed(id));
    const warnings = await this.closed.compare(inTurns(unnamed));
    yield* reportWarnings(warnings, "files", stage);
    await tables.closeCopies();
    let fresh = [
      ...this.#held.values().map(({ found }) => found),
      ...unnamed.filter((file) =>
        !this.#held.has(file.id) && !this.closed.has(file)
      ),
    ];
    // `copytruncate` makes the copy first. Its lines are still in the log.
    const early = new Set(fresh.filter((file) => this.#isEarlyCopy(file)));
    const found = yield* this.#follow(listing, fresh, wasAway);
    fresh = fresh.filter((file) =>
      follow
        ? !early.has(file)
        : this.#isFirstScan || this.waiting.has(file.id) ||
          faultsBefore.has(file.path)
    );
    this.closed.reportRepeats(fresh, this.waiting, this.#options, stage.log);
    this.waiting = new Map([...found, ...fresh].map((each) => [each.id, each]));
    for (const [id, { file }] of this.#held) {
      if (this.waiting.has(id)) continue;
      this.#held.delete(id);
      file.close();
    }
    this.#isFirstScan = false;
  }

  /** Returns false if the file stays unopened. The next scan then looks for it again. */
  take(found: FoundFile): boolean {
    const { id } = found;
    const file = this.#held.get(id)?.file ?? this.#tryOpen(found);
    if (file === undefined) return false;
    const from = this.parked.get(id) ?? this.closed.bookmarkOf(id);
    const opened = sourceFile(file, found, from, {
      options: this.#options,
      stage: this.#stage,
      folders: this.lake.columnsOf(found.path),
      partition: this.#partitionOf(found),
    });
    // With so many files, the source cannot watch each one for a minute.
    opened.countsAge = this.#options.follow && this.isCrowded;
    this.open.set(id, opened);
    for (const files of [this.#held, this.parked, this.waiting]) {
      files.delete(id);
    }
    return true;
  }

  /** Opens new files for a later scan, as long as `mayHold` is true. */
  async hold(mayHold: () => boolean): Promise<void> {
    // To list a very large folder each few seconds would slow the read.
    if (this.isCrowded && hasSameNames(this.#heldListing)) return;
    const listing = await this.#listing();
    for await (const [id, found] of inTurns(listing.files)) {
      if (!mayHold()) return;
      if (this.#isNamed(id) || this.waiting.has(id) || this.#held.has(id)) {
        continue;
      }
      if (this.closed.has(found) || this.lake.isLogged(found.path)) continue;
      if (this.open.size + this.#held.size >= openFilesMax) {
        throw new Error(`at most ${openFilesMax} files may be open`);
      }
      const file = this.#tryOpen(found);
      if (file) this.#held.set(id, { found, file });
    }
    this.#heldListing = { ...listing, files: new Map() };
  }

  /** Closes a rotated or deleted file that was read to its end. */
  close(file: SourceFile): void {
    this.#rotations.remember({ found: file.found, file: file.handle });
    this.open.delete(file.found.id);
    file.close();
  }

  [Symbol.dispose](): void {
    for (const file of this.open.values()) file.close();
    for (const { file } of this.#held.values()) file.close();
    this.open.clear();
    this.#held.clear();
  }

  /** Follows the files that were renamed, replaced or cut. Returns the files that continue them. */
  async *#follow(
    listing: Listing,
    fresh: readonly FoundFile[],
    wasAway: boolean,
  ): AsyncGenerator<ReadEvent, FoundFile[]> {
    const options = this.#options, { path, follow, appending } = options;
    const isFollowed = stemTest(options, listing);
    let around: Promise<FoundFile[]> | undefined;
    const neighbors = () =>
      around ??= filesAround(options, listing, this.#stage, isFollowed)
        .then((files) => files.map(this.#recognizer()));
    const { files } = listing;
    const sought = new Set([...this.parked.keys(), ...this.waiting.keys()]);
    const isMissing = sought.values().some((id) => !files.has(id));
    const places = new Map([
      ...(isMissing ? await neighbors() : []).map((each) =>
        [each.id, each] as const
      ),
      ...this.#held.values().map(({ found }) => [found.id, found] as const),
      ...sought.size > 0 ? files : [],
    ]);
    const located = [...places.values()].filter(({ id }) => sought.has(id))
      .sort((a, b) => a.modifiedMs - b.modifiedMs);
    const unopened = located.filter((file) =>
      !(this.parked.has(file.id) && this.take(file))
    );
    const gone: Trace[] = [...sought].filter((id) => !places.has(id)).map((
      id,
    ) => ({
      bookmark: this.parked.get(id) ?? this.closed.bookmarkOf(id) ??
        firstBookmark(id),
      file: this.waiting.get(id),
      isIntact: false,
    }));
    const cut: SourceFile[] = [];
    for await (const file of inTurns(this.open.values())) {
      if (follow) requireSameFile(file.handle, files.get(file.found.id));
      if (await file.checkOverwritten()) cut.push(file);
    }
    const continued = await this.#followReplaced(fresh);
    const lost = [...gone, ...cut.map((file) => traceOf(file, false, files))];
    const isResumed = follow && this.#isFirstScan && this.isSamePath;
    // An archive without a position was skipped, so it can be the copy of a file.
    const candidates = (lost.length > 0 || isResumed ? await neighbors() : [])
      .filter((file) =>
        (!this.#isNamed(file.id) ||
          lost.length > 0 && this.open.get(file.id)?.isSkipped) &&
        !this.closed.has(file)
      );
    const stamps = new Set(
      gone.map(({ bookmark }) => withoutPath(bookmark.id)),
    );
    const copies = this.copies = await findCopies(
      lost.map(({ bookmark }) => bookmark),
      candidates.filter(({ id, real }) =>
        files.has(id) || stamps.has(withoutPath(id)) ||
        (follow || appending) && isFollowed(stemOf(real))
      ),
      (file) => this.#tryOpen(file, new Map()),
      this.#partitionOf,
    );
    // The next rotation can rename a copy before the end of this scan.
    for (const { bookmark } of cut) {
      const found = copies.get(bookmark.id)?.file;
      const file = found && this.#tryOpen(found);
      if (file) this.#hold({ found, file });
    }
    const missed: FoundFile[] = [];
    if (follow && this.#isFirstScan) {
      const traces = [
        ...lost.map((trace) => ({
          ...trace,
          file: copies.get(trace.bookmark.id)?.file ?? trace.file,
        })),
        ...this.open.values()
          .filter((file) => !file.isOverwritten && !file.isSkipped)
          .map((file) => traceOf(file, true, places)),
      ];
      missed.push(...missedRotations(traces, candidates, isFollowed));
      if (isResumed) {
        const others = candidates.filter((file) => !missed.includes(file));
        missed.push(...rotationsInNewFolders(options, traces, others, fresh));
      }
    }
    for (const { file, bookmark } of gone) {
      if (file && !copies.has(bookmark.id)) this.#rotations.forget(file);
    }
    if (follow) {
      missed.push(...yield* this.#holdMissed(listing, fresh, cut, copies));
    }
    const losses = lost.filter(({ bookmark: { id, byte, isOwed }, file }) => {
      // An unread file has no checksum, so its rotation counts as its copy.
      const isRotated = byte === 0 && file &&
        (this.#rotations.hasFound(stemOf(file.real)) ||
          missed.some(({ real }) => stemOf(real) === file.real));
      if (copies.has(id) || isRotated) return false;
      const open = this.open.get(id);
      return open
        ? open.hasUnreadBytes || isOwed && wasAway
        : isOwed || file !== undefined && file.size > 0;
    });
    if (losses.length > 0) yield gapOf(losses, path);
    for (const { bookmark } of gone) this.parked.delete(bookmark.id);
    for (const file of missed) {
      const { modifiedMs } = file;
      this.#park({ ...firstBookmark(file.id), isOwed: true, modifiedMs });
    }
    for (const { bookmark } of copies.values()) this.#park(bookmark);
    const restarted: FoundFile[] = [];
    for (const file of cut) restarted.push(await this.#restart(file));
    const copied = copies.values().map(({ file }) => file);
    const rotated = this.#withTheirLogs(missed);
    return [...copied, ...rotated, ...unopened, ...continued, ...restarted];
  }

  /** Opens the files that were filled and rotated since the last scan. */
  async *#holdMissed(
    listing: Listing,
    fresh: readonly FoundFile[],
    cut: readonly SourceFile[],
    copies: ReadonlyMap<string, Copy>,
  ): AsyncGenerator<ReadEvent, FoundFile[]> {
    const { open, closed } = this;
    const copied = new Set(copies.values().map(({ file }) => file.id));
    const logs = [
      ...open.values().filter((it) => !it.isSkipped).map((it) => it.found),
      // The rotated files of a closed log can have been read.
      ...this.isCrowded ? [] : fresh,
    ];
    const { missed, overrun } = await this.#rotations.find({
      listing,
      byPath: this.#byReal,
      open,
      held: [...this.#held.values()],
      logs: new Set(this.#isFirstScan ? [] : logs.map(({ real }) => real)),
      cut,
      recognized: this.#recognizer(),
      room: openFilesMax - open.size - this.#held.size,
      isFollowed: stemTest(this.#options, listing),
      isTaken: (file) =>
        copied.has(file.id) || this.parked.has(file.id) || closed.has(file) ||
        // An archive that was opened by its own name is skipped.
        !compressionOfName(file.real) &&
          [open, this.#held, this.waiting].some((ids) => ids.has(file.id)),
      tryOpen: (file, isNeeded) =>
        this.#tryOpen(file, isNeeded ? this.faults : new Map()),
    });
    for (const each of missed) this.#hold(each);
    for (const file of open.values()) {
      if (!overrun.has(file.found.real) || !file.mayGrow) continue;
      const isGone = cut.includes(file) || file.handle.statSync().nlink === 0;
      if (isGone && file.bookmark.byte > 0) yield overrunGapOf(file);
    }
    return missed.map(({ found }) => found);
  }

  /** Orders the missed files with the other unread files of their logs. */
  #withTheirLogs(missed: readonly FoundFile[]): FoundFile[] {
    const stems = new Set(missed.map(({ real }) => stemOf(real)));
    const logs = [...stems].flatMap((stem) => this.#byReal.get(stem) ?? []);
    const rotated = this.#held.values().map(({ found }) => found)
      .filter(({ id, real }) => stems.has(real) && !this.isLive(id)).toArray();
    // If `copytruncate` leaves a log as empty as it was, the log is still open.
    const empty = logs.filter(({ id }) =>
      this.open.get(id)?.size === 0 && !this.#isFirstScan
    );
    for (const { id } of empty) this.#park(this.open.get(id)!.bookmark);
    return [...[...missed, ...rotated].sort(inRotationOrder), ...empty];
  }

  /** Continues the open files whose content now has another identity. */
  async #followReplaced(fresh: readonly FoundFile[]): Promise<FoundFile[]> {
    const continued: FoundFile[] = [];
    const open = (file: FoundFile) => this.#tryOpen(file, new Map());
    for (const [old, files] of successors(this, this.#byReal, fresh)) {
      const next = files.filter(({ id }) => !this.#isNamed(id));
      const sought = [old.bookmark];
      const copies = await findCopies(sought, next, open, this.#partitionOf);
      for (const [id, { file, bookmark }] of copies) {
        this.open.delete(id);
        old.close();
        this.#park(bookmark);
        continued.push(file);
      }
    }
    return continued;
  }

  async #listing(): Promise<LakeListing> {
    return await this.lake.readable(this.#recognizer.bind(this));
  }

  #recognizer(): Recognizer {
    const { open, parked, waiting, closed } = this;
    const known = [open, parked, waiting, closed, this.#held, this.#rotations];
    return recognizer(known.map((files) => files.keys()));
  }

  async #restart(file: SourceFile): Promise<FoundFile> {
    const { id, generation } = file.bookmark;
    const found = this.matching.get(id) ?? file.found;
    await reportCut(this.#options, this.#stage, found, file.bookmark, this);
    this.open.delete(id);
    this.#held.set(id, { found, file: file.handle });
    this.parked.set(id, { ...firstBookmark(id, generation + 1), isOwed: true });
    return found;
  }

  #hold(held: HeldFile): void {
    this.#held.get(held.found.id)?.file.close();
    this.#held.set(held.found.id, held);
  }

  #park(bookmark: Bookmark): void {
    this.open.get(bookmark.id)?.close();
    this.open.delete(bookmark.id);
    this.parked.set(bookmark.id, bookmark);
  }

  #isEarlyCopy(found: FoundFile): boolean {
    const log = this.open.get(this.#logOf(found)?.id ?? "");
    using file = log && this.#tryOpen(found, new Map());
    return file !== undefined && isStartOf(file, log!.handle);
  }

  /** For a rotated file such as `app.log.1`, returns `app.log` if `path` matches that file. */
  #logOf({ real }: FoundFile): FoundFile | undefined {
    const stem = stemOf(real);
    return stem === real ? undefined : this.#byReal.get(stem);
  }

  #isNamed(id: string): boolean {
    return this.open.has(id) || this.parked.has(id);
  }

  #tryOpen(found: FoundFile, faults = this.faults): Deno.FsFile | undefined {
    try {
      return openFound(found, this.#stage);
    } catch (error) {
      faults.set(found.path, messageOf(error));
      return undefined;
    }
  }
}
