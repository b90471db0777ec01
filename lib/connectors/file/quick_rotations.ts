/**
 * Finds the files that a log has filled and rotated between two scans. It remembers the rotated files beside
 * the logs, because their times cannot say which are new: several can share one, and an archive can get a later one.
 *
 *   scan 1   app.log (A) is open          app.log.1 (Z) is known from now on
 *   scan 2   app.log (C) is another file  app.log.3.gz is new, and has the content of Z
 *                                         app.log.2.gz is new, and has the content of A, which is still open
 *                                         app.log.1 (B) is new, and no known file has its content: B was missed
 */
import { dirname } from "node:path";
import { systemClock } from "../../base/clock.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import { compressionOfName } from "../shared/formats/format.ts";
import { ifFound } from "./disk.ts";
import { isStartOf } from "./file_copy.ts";
import { hasIdentity, type Recognizer } from "./file_identity.ts";
import { fingerprintOf, isWhole, unpackedFingerprint } from "./fingerprint.ts";
import { fileQuietMs, folderClockMs } from "./limits.ts";
import {
  filesIn,
  folderVersion,
  type FoundFile,
  inTurns,
  type Listing,
} from "./listing.ts";
import type { SourceFile } from "./open_binary_file.ts";
import { stemOf } from "./path_pattern.ts";
import { inRotationOrder } from "./rotation.ts";

/** Scans that look for further files after a rotation, and remember a missing one. A listing can miss a file that is being renamed. */
export const rotationScans = 4;

export interface HeldFile {
  readonly found: FoundFile;
  readonly file: Deno.FsFile;
}

/** What a source knows during one scan. All paths are without links. */
export interface RotationScan {
  readonly listing: Listing;
  readonly byPath: ReadonlyMap<string, FoundFile>;
  readonly open: ReadonlyMap<string, SourceFile>;
  readonly held: readonly HeldFile[];
  /** The paths of the logs. Empty in the first scan, which only learns the rotated files. */
  readonly logs: ReadonlySet<string>;
  /** The open files that the scan has found truncated. */
  readonly cut: readonly SourceFile[];
  /** The number of further files that may stay open. */
  readonly room: number;
  readonly recognized: Recognizer;
  isFollowed(stem: string): boolean;
  /** True if the source reads this file anyway, or has read it. */
  isTaken(file: FoundFile): boolean;
  /** With `isNeeded`, the source reports an error. */
  tryOpen(file: FoundFile, isNeeded: boolean): Deno.FsFile | undefined;
}

export interface Rotations {
  /** The caller must close these files. */
  readonly missed: HeldFile[];
  /** The logs whose rotated files were all missed. Still older ones may have been deleted. */
  readonly overrun: Set<string>;
}

interface Folder {
  version?: string | undefined;
  listings: number;
  /** An older file was written before the source watched the folder. */
  readonly sinceMs: number;
  /** By identity. */
  readonly known: Map<string, Known>;
}

interface Known {
  readonly stem: string;
  /** The last listing that had the file. */
  listing: number;
  /** Absent for an archive. */
  fingerprint?: string | undefined;
  /** A file has one archive. A second one with that content is another rotation. */
  hasCopy?: boolean;
}

export class QuickRotations {
  readonly #stage: StageContext;
  #folders = new Map<string, Folder>();
  /** For each log that may just have been rotated: the scans for which that still holds. */
  readonly #rotating = new Map<string, number>();
  /** The same for each log with a new rotated file that the source reads, or may read. */
  readonly #found = new Map<string, number>();
  #scannedMs = systemClock.nowMs();
  /** True if the last scan has listed rotated files, or failed to. Such a file may still be written. */
  #needsScan = false;

  constructor(stage: StageContext) {
    this.#stage = stage;
  }

  /** The identities of the rotated files. */
  keys(): Iterable<string> {
    return this.#folders.values().flatMap(({ known }) => known.keys());
  }

  async find(scan: RotationScan): Promise<Rotations> {
    const rotations: Rotations = { missed: [], overrun: new Set() };
    const before = this.#folders;
    const sinceMs = this.#scannedMs - folderClockMs;
    this.#countScan();
    this.#needsScan = false;
    this.#folders = new Map();
    this.#noteRotating(scan);
    const busy = new Set(this.#rotating.keys().map((log) => dirname(log)));
    for await (const { real, path, version } of inTurns(foldersOf(scan))) {
      const folder: Folder = before.get(real) ??
        { listings: 0, sinceMs, known: new Map() };
      this.#folders.set(real, folder);
      if (version && version === folder.version && !busy.has(real)) continue;
      const files = await filesIn(
        { real, path },
        (file) => this.#mayBeRotated(file, scan),
        this.#stage,
      );
      this.#needsScan ||= files?.length !== 0;
      if (files === undefined) continue;
      folder.version = version;
      await this.#compare(folder, files.map(scan.recognized), scan, rotations);
    }
    return rotations;
  }

  /** For unchanged folders. Returns false if a rotation needs further scans. */
  trySkipScan(): boolean {
    if (this.#needsScan) return false;
    this.#countScan();
    return true;
  }

  /** Notes the present content of a file that the source reads. */
  remember({ found, file }: HeldFile): void {
    const folder = this.#folders.get(dirname(found.real));
    if (folder) noted(folder, found).fingerprint = fingerprintOf(file);
  }

  /** For a file that is gone unread, so that its archive counts as missed. */
  forget({ id, real }: FoundFile): void {
    this.#folders.get(dirname(real))?.known.delete(id);
  }

  /** True if one of the last scans has found a new rotated file of this log. */
  hasFound(stem: string): boolean {
    return this.#found.has(stem);
  }

  #countScan(): void {
    this.#scannedMs = systemClock.nowMs();
    countDown(this.#rotating);
    countDown(this.#found);
  }

  #noteRotating(scan: RotationScan): void {
    for (const log of scan.logs) {
      if (!isUnrotated(log, scan)) this.#rotating.set(log, rotationScans);
    }
  }

  #mayBeRotated(path: string, scan: RotationScan): boolean {
    const stem = stemOf(path);
    if (stem === path) return false;
    if (this.#rotating.has(stem)) return true;
    // A folder can have very many files such as `part-0001`, which the source reads by their own names.
    const isRead = scan.byPath.has(path) && !compressionOfName(path);
    return !isRead && scan.isFollowed(stem);
  }

  async #compare(
    folder: Folder,
    files: readonly FoundFile[],
    scan: RotationScan,
    { missed, overrun }: Rotations,
  ): Promise<void> {
    const withOthers = new Set<string>();
    folder.listings++;
    // While a file is compressed, both forms exist. The plain one is whole.
    const plainFirst = files.toSorted((a, b) =>
      Number(isArchive(a)) - Number(isArchive(b)) || inRotationOrder(a, b)
    );
    for await (const found of inTurns(plainFirst)) {
      const stem = stemOf(found.real);
      if (await this.#isOld(found, folder, scan)) {
        if (
          !folder.known.has(found.id) && scan.isTaken(found) &&
          scan.logs.has(stem)
        ) {
          this.#found.set(stem, rotationScans);
        }
        const known = noted(folder, found);
        using file = known.fingerprint || isArchive(found)
          ? undefined
          : scan.tryOpen(found, false);
        if (file) known.fingerprint = fingerprintOf(file);
      } else if (found.size > 0) {
        const file = missed.length < scan.room && scan.tryOpen(found, true);
        const verdict = file
          ? await this.#judge({ found, file }, scan)
          : "wait";
        if (verdict === "wait") this.#rotating.set(stem, rotationScans);
        if (verdict !== "copy") this.#found.set(stem, rotationScans);
        if (file && verdict === "missed") {
          missed.push({ found, file });
          overrun.add(stem);
          continue;
        }
        if (file) file.close();
      }
      withOthers.add(stem);
    }
    for (const stem of withOthers) overrun.delete(stem);
    for (const [id, { listing }] of folder.known) {
      if (folder.listings - listing > rotationScans) folder.known.delete(id);
    }
  }

  /** Beside a log that was not rotated, a new file such as `app.log.2024` is a backup, a draft or another log. */
  async #isOld(
    found: FoundFile,
    { known, sinceMs }: Folder,
    scan: RotationScan,
  ): Promise<boolean> {
    const stem = stemOf(found.real);
    if (known.has(found.id) || scan.isTaken(found)) return true;
    if (found.modifiedMs < sinceMs) return true;
    if (this.#rotating.has(stem)) return false;
    const log = scan.logs.has(stem) && scan.byPath.get(stem);
    if (!log) return true;
    // The rotation can have come after the start of this scan.
    const info = ifFound(() => Deno.statSync(stem));
    return !!info && hasIdentity(info, log.id) &&
      !await scan.open.get(log.id)!.checkOverwritten();
  }

  async #judge(
    { found, file }: HeldFile,
    scan: RotationScan,
  ): Promise<"missed" | "copy" | "wait"> {
    const stem = stemOf(found.real);
    const fingerprint = await unpackedFingerprint(file);
    const listed = scan.byPath.get(stem);
    const open = listed && scan.open.get(listed.id);
    using log = listed && scan.tryOpen(listed, false);
    // `copytruncate` makes the copy first. The scan that sees the cut continues in that copy.
    if (log && (isStartOf(file, log) || fingerprintOf(log) === fingerprint)) {
      return isUnrotated(stem, scan) ? "copy" : "wait";
    }
    if (open && !scan.cut.includes(open) && await open.checkOverwritten()) {
      return "wait";
    }
    const original = fingerprint && this.#originalOf(found, fingerprint, scan);
    const isQuiet = systemClock.nowMs() - found.modifiedMs >= fileQuietMs;
    if (!original && !isQuiet && !await isWhole(file)) return "wait";
    this.remember({ found, file });
    if (original) original.hasCopy = true;
    return original ? "copy" : "missed";
  }

  /** A plain file is only the copy of a deleted one, because two rotations can have the same lines. */
  #originalOf(
    copy: FoundFile,
    fingerprint: string,
    { open, held, byPath }: RotationScan,
  ): Known | undefined {
    const stem = stemOf(copy.real);
    const own = [
      ...open.values().map(({ found, handle }) => ({ found, file: handle })),
      ...held,
    ].filter(({ found }) => stemOf(found.real) === stem);
    const deleted = new Set<string>();
    for (const each of own) {
      const { id } = each.found;
      if (each.file.statSync().nlink === 0) deleted.add(id);
      else if (id === byPath.get(stem)?.id) continue;
      if (!isArchive(each.found)) this.remember(each);
    }
    return this.#folders.get(dirname(stem))!.known.entries().find(([id, it]) =>
      it.stem === stem && it.fingerprint === fingerprint && !it.hasCopy &&
      (isArchive(copy) || deleted.has(id))
    )?.[1];
  }
}

/** True if the file at this path has lines that the source has read, so it was not rotated since then. */
function isUnrotated(path: string, { open, byPath }: RotationScan): boolean {
  const log = open.get(byPath.get(path)?.id ?? "");
  return !!log && !log.isOverwritten && log.bookmark.byte > 0;
}

function countDown(scansByLog: Map<string, number>): void {
  for (const [log, scans] of scansByLog) {
    if (scans > 1) scansByLog.set(log, scans - 1);
    else scansByLog.delete(log);
  }
}

function noted({ known, listings }: Folder, { id, real }: FoundFile): Known {
  const entry = known.getOrInsert(id, { stem: stemOf(real), listing: 0 });
  entry.listing = listings;
  return entry;
}

function isArchive({ real }: FoundFile): boolean {
  return !!compressionOfName(real);
}

/** The listed folders, and the folders of linked files. */
function foldersOf(
  { listing: { folders, targets } }: RotationScan,
): Iterable<Omit<Listing["folders"][number], "steps">> {
  const linked = new Set(targets.map((target) => dirname(target)));
  const all = [
    ...linked.values()
      .map((real) => ({ real, path: real, version: folderVersion(real) })),
    ...folders,
  ];
  return new Map(all.map((each) => [each.real, each])).values();
}
