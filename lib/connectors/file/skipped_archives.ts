/**
 * Decides which compressed files `follow` reads. A rotation compresses files that were read, and those stay skipped.
 *
 *   app.log.1.gz   begins as app.log.1, which is still open    skipped
 *   app.log.2.gz   has all bytes of app.log.2, closed lately   skipped, once it is whole
 *   orders.csv.gz  begins as no open file                      read, once it is whole
 *   orders.csv.gz  was read, and has grown                     read on, once its writer pauses
 */
import type { Log } from "../../base/log.ts";
import { compressionOfName } from "../shared/formats/format.ts";
import { bookmarkInCopy } from "./file_copy.ts";
import type { Bookmark } from "./file_cursor.ts";
import type { FileFinder } from "./file_finder.ts";
import {
  beginsWith,
  emptyFingerprint,
  fingerprintOf,
  isWhole,
  unpackedFingerprint,
} from "./fingerprint.ts";
import { lastRowOnceQuietMs, lastRowQuietMs } from "./limits.ts";
import { inTurns } from "./listing.ts";
import type { SourceFile } from "./open_binary_file.ts";
import { OpenFile } from "./open_file.ts";
import { stemOf } from "./path_pattern.ts";

/** Rotated files that are remembered after their end. The archive of an earlier one is read. */
const finishedFilesMax = 1_024;

/** A rotated or deleted file that was read to its end. */
interface FinishedFile {
  readonly real: string;
  readonly size: number;
  readonly fingerprint: string;
  readonly bookmark: Bookmark;
}

export class SkippedArchives {
  readonly #log: Log;
  /** The size at which an archive was not whole. */
  readonly #cutSizes = new WeakMap<OpenFile, number>();
  /** The files of the first cursor, by identity. An earlier read has judged the archives among them. */
  readonly #resumed: ReadonlySet<string>;
  /** The oldest first. */
  readonly #finished: FinishedFile[] = [];

  constructor(log: Log, resumed: Iterable<string>) {
    this.#resumed = new Set(resumed);
    this.#log = log;
  }

  /** Must come before a rotated or deleted file is closed. Its archive can be unfinished, or not yet begun. */
  remember({ found: { real }, size, handle, bookmark }: SourceFile): void {
    const fingerprint = fingerprintOf(handle);
    if (fingerprint === undefined) return;
    this.#finished.push({ real, size, fingerprint, bookmark });
    if (this.#finished.length > finishedFilesMax) this.#finished.shift();
  }

  /** Must come before the read, which closes deleted files. */
  async look(
    { open, closed, matching, isCrowded }: FileFinder,
    nowMs: number,
  ): Promise<void> {
    const files = open.values().filter((it) => it instanceof OpenFile)
      .toArray();
    const archives = files.filter((file) =>
      file.isSkipped && file.mayBeUnread && matching.has(file.found.id)
    );
    if (archives.length === 0) return;
    // A deleted file stays open for a while.
    const plain = await fingerprintsOf(files);
    // A crowded source closes files, and then knows their content no more.
    const hasForgotten = isCrowded && closed.text !== "" && plain.size > 0;
    for await (const file of inTurns(archives)) {
      const { size } = file.handle.statSync();
      const start = file.bookmark.byte === 0 &&
        await unpackedFingerprint(file.handle);
      const isKnown = start &&
        (start === emptyFingerprint || plain.has(start) ||
          isStartOfLog(file, start, files));
      if (isKnown) {
        file.mayBeUnread = false;
      } else if (start && hasForgotten && !this.#resumed.has(file.found.id)) {
        file.mayBeUnread = false;
        this.#log.warn(
          "Compressed file skipped: it may be the archive of a closed file. If it is not, unpack it",
          { file: file.found.path },
        );
      } else if (await this.#isFinished(file, nowMs)) {
        // If the archive was finished meanwhile, the next look compares its start.
        if (file.handle.statSync().size !== size) this.#cutSizes.delete(file);
        else if (start && await this.#wasRead(file, start)) {
          file.mayBeUnread = false;
        } else file.stopSkipping();
      }
    }
  }

  /** True if the archive has the name and the content of a finished file, and no more. `start` is its fingerprint. */
  async #wasRead({ found, handle }: OpenFile, start: string): Promise<boolean> {
    const stem = stemOf(found.real);
    const file = this.#finished.findLast(({ real, fingerprint }) =>
      fingerprint === start && real.startsWith(stem)
    );
    if (file === undefined) return false;
    const whole = await unpackedFingerprint(handle, Infinity);
    return whole !== undefined && parseInt(whole) === file.size &&
      await bookmarkInCopy(handle, found.id, file.bookmark) !== undefined;
  }

  /** An archive that stays cut counts too, so that its damage becomes a dead letter. */
  async #isFinished(file: OpenFile, nowMs: number): Promise<boolean> {
    // Each change makes the source unpack the whole archive again, so its writer must have paused.
    const { generation, byte } = file.bookmark;
    if (generation > 0 || byte > 0) {
      return file.size > 0 && file.quietMs(nowMs) >= lastRowQuietMs;
    }
    const cutSize = this.#cutSizes.get(file);
    if (cutSize !== undefined) {
      // Each test unpacks the whole archive.
      const quietMs = file.quietMs(nowMs);
      if (quietMs < lastRowOnceQuietMs) return false;
      if (cutSize === file.handle.statSync().size) {
        return quietMs >= lastRowQuietMs;
      }
    }
    this.#cutSizes.set(file, file.handle.statSync().size);
    return await isWhole(file.handle);
  }
}

/** A short log can have grown since its archive was made. `start` is the archive's fingerprint. */
function isStartOfLog(
  archive: OpenFile,
  start: string,
  files: readonly OpenFile[],
): boolean {
  const stem = stemOf(archive.found.real);
  return files.some(({ found: { real }, handle }) =>
    real.startsWith(stem) && !compressionOfName(real) &&
    beginsWith(handle, start)
  );
}

/** Those of the files that are not compressed. */
async function fingerprintsOf(files: Iterable<OpenFile>): Promise<Set<string>> {
  const all = new Set<string>();
  for await (const { handle } of inTurns(files)) {
    const fingerprint = fingerprintOf(handle);
    if (fingerprint !== undefined) all.add(fingerprint);
  }
  return all;
}
