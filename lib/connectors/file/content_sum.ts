/**
 * The CRC-32 of the bytes that were read of an open file. A corrected export can keep its size, its two
 * ends and even its time, so only all bytes tell it from a file that was touched.
 */
import { crc32 } from "node:zlib";
import { systemClock } from "../../base/clock.ts";
import { nextTurn } from "../../base/pause.ts";
import { compressionOf } from "../shared/formats/compression.ts";
import { fill } from "./disk.ts";
import type { FileNotes, FileTimes } from "./file_cursor.ts";
import { fileReadBytes } from "./limits.ts";

/** A file that grows is compared whole at this rate, so a file of 1 GB every three hours. */
export const fileCompareBytesPerMs = 100;

type Sum = Pick<FileNotes, "summed" | "sum">;

const noSum: Sum = { summed: 0, sum: 0 };

export class ContentSum implements Sum {
  summed: number;
  sum: number;
  readonly #file: Deno.FsFile;
  #comparedMs = systemClock.monotonicMs();
  /** True if the file was written since all its bytes were compared. */
  #mayBeEdited = false;

  constructor(file: Deno.FsFile, { summed, sum }: Sum) {
    this.#file = file;
    this.summed = summed;
    this.sum = sum;
  }

  /** Adds a chunk whose first byte has the position `start`. */
  add(chunk: Uint8Array, start: number): void {
    if (start > this.summed || start + chunk.length <= this.summed) return;
    this.sum = crc32(chunk.subarray(this.summed - start), this.sum);
    this.summed = start + chunk.length;
  }

  /** Adds the bytes up to `end` from the disk. With `isUnread`, the earlier bytes may have changed. */
  async extend(end: number, isUnread = false): Promise<void> {
    Object.assign(this, await sumOf(this.#file, end, isUnread ? noSum : this));
  }

  /** To compare all bytes at each append would be too slow, so a large file waits longer. */
  get isDue(): boolean {
    return this.#mayBeEdited && systemClock.monotonicMs() - this.#comparedMs >=
        this.#file.statSync().size / fileCompareBytesPerMs;
  }

  /** True if bytes were changed since the times `seen`. A file that has grown waits, unless `isUrgent`. */
  async isEdited(
    { size, mtime, ctime }: Deno.FileInfo,
    seen: FileTimes,
    isUrgent: boolean,
  ): Promise<boolean> {
    const isWritten = mtime?.getTime() !== seen.modifiedMs ||
      seen.changedMs > 0 && ctime?.getTime() !== seen.changedMs;
    this.#mayBeEdited ||= isWritten;
    if (!(isWritten && (isUrgent || size <= this.summed)) && !this.isDue) {
      return false;
    }
    const holds = await hasSum(this.#file, this);
    this.#mayBeEdited = false;
    this.#comparedMs = systemClock.monotonicMs();
    return !holds;
  }
}

export async function hasSum(
  file: Deno.FsFile,
  { summed, sum }: Sum,
): Promise<boolean> {
  const found = await sumOf(file, summed, noSum);
  return found.summed === summed && found.sum === sum;
}

async function sumOf(
  file: Deno.FsFile,
  end: number,
  { summed, sum }: Sum,
): Promise<Sum> {
  // A new buffer for each read would leave over 100 MiB to the collector.
  let buffer: Uint8Array | undefined;
  while (summed < end) {
    buffer ??= new Uint8Array(Math.min(fileReadBytes, end - summed));
    const room = buffer.subarray(0, end - summed);
    const chunk = room.subarray(0, fill(room, file, summed));
    if (chunk.length === 0) break;
    // The time in a gzip header is no part of the content.
    if (summed === 0 && compressionOf(chunk) === "gzip") chunk.fill(0, 4, 8);
    sum = crc32(chunk, sum);
    if ((summed += chunk.length) < end) await nextTurn();
  }
  return { summed, sum };
}
