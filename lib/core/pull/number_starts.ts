/**
 * Chooses the first sequence numbers of pulled stages. Consumers drop numbers that they have seen. So numbers must
 * increase, even after a restart or if the clock is set back. They are made from the time in ms. A file in the data
 * directory contains the time up to which numbers may have been used, and new numbers start after it.
 */
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { usable } from "../cluster/store/kv_file.ts";
import { readFile, replaceFile } from "../cluster/store/replace_file.ts";
import { storeFile } from "../cluster/store/store_file.ts";

/**
 * How far ahead sequence numbers of pulled stages are reserved on disk: 2^20 numbers for each ms.
 */
export const pulledNumbersMs = 1_000;

export class NumberStarts {
  readonly #path: string | undefined;
  /** Numbers up to this time may have been used. */
  #usedMs: number;
  /** The first number for new sources, as a time. */
  #startMs: number | undefined;
  readonly #started: Set<string> = new Set();

  /** Without a path, nothing is stored. */
  constructor(path?: string, usedMs = 0) {
    this.#path = path;
    this.#usedMs = usedMs;
  }

  /** Opens the file of a data directory. Throws StorageError if it cannot be read. */
  static async open(directory: string): Promise<NumberStarts> {
    const path = `${directory}/numbered`;
    const { place } = storeFile(directory);
    const text = await usable(place, () => readFile(path)) ?? "0\n";
    const usedMs = /^\d+\n$/.test(text) ? Number(text) : NaN;
    if (Number.isSafeInteger(usedMs)) return new NumberStarts(path, usedMs);
    log.warn(
      "Ignoring a damaged file: sequence numbers of pulled stages start at the current time",
      { path },
    );
    return new NumberStarts(path);
  }

  /** The first number for a source, as a time in ms. It is higher than all used numbers. */
  next(sourceId: string, nowMs: number): number {
    if (this.#startMs === undefined || this.#started.has(sourceId)) {
      this.#startMs = Math.max(Math.floor(nowMs), this.#usedMs + 1);
      this.#started.clear();
      this.reserve(this.#startMs);
    }
    this.#started.add(sourceId);
    return this.#startMs;
  }

  /** Reserves the numbers up to this time. */
  reserve(untilMs: number): void {
    if (untilMs <= this.#usedMs) return;
    this.#usedMs = Math.ceil(untilMs) + pulledNumbersMs;
    if (this.#path === undefined) return;
    try {
      replaceFile(this.#path, `${this.#usedMs}\n`);
    } catch (error) {
      log.warn("Cannot save the sequence numbers of pulled stages", {
        path: this.#path,
        reason: messageOf(error),
      });
    }
  }
}
