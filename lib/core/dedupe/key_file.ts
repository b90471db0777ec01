/**
 * Keeps the keys of one dedupe stage in a file. New entries are appended, and the file is written again when
 * half of it is outdated. Nothing is flushed to the disk, and nothing has a checksum: a lost or damaged entry
 * only lets a duplicate pass. For the same reason, the stage goes on if the file fails.
 */
import { dirname } from "node:path";
import type { Clock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import { invariant } from "../../base/invariant.ts";
import { log } from "../../base/log.ts";
import { nextTurn } from "../../base/pause.ts";
import {
  privateFileMode,
  privateFolderMode,
} from "../cluster/store/private_files.ts";
import type { KeyMemory } from "../flow/ports.ts";
import { dedupeChunkKeys } from "../limits.ts";
import { viewOf } from "../records/byte_writer.ts";
import { mergedKeys } from "./key_merge.ts";
import {
  entryBytes,
  type KeyLimits,
  KeyTable,
  shiftTimes,
  timeOfEntry,
} from "./key_table.ts";

/** Pause after a file of keys has failed. The stage then writes the whole file. */
export const dedupeFileRetryMs = 60_000;

export interface FileClock extends Clock {
  /** True while the time may be wrong, so that no key with this life may be deleted. @default false */
  isInDoubt?(lifeMs: number): boolean;
}

export class KeyFile implements KeyMemory {
  /** A merge replaces it. */
  table: KeyTable;
  /** Called with the number of the newest keys that `save` has found in the table. */
  onSaved: (added: number) => void = () => {};
  #path: string;
  readonly #clock: FileClock;
  /** Undefined if the whole file must be written. */
  #file: Deno.FsFile | undefined;
  /** Number of entries in the file. */
  #stored = 0;
  /** The table's `added` at the last write. */
  #addedBefore = 0;
  /** Number of keys that came after the file was read. Only these have their times from this process. */
  #ownKeys = 0;
  /** The time of the last entry that was read. */
  #lastReadMs = NaN;
  /** No write is tried before this time. */
  #retryAtMs = -Infinity;

  /** Reads the file, if it exists. */
  constructor(path: string, limits: KeyLimits, clock: FileClock) {
    this.table = new KeyTable(limits);
    this.table.keepsExpired = clock.isInDoubt?.(limits.withinMs) ?? false;
    this.#path = path;
    this.#clock = clock;
    try {
      this.#read();
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) this.#failed("read", error);
    }
    this.#addedBefore = this.table.added;
  }

  save(): void {
    const added = this.table.added - this.#addedBefore;
    if (added === 0) return;
    this.#store();
    this.onSaved(added);
  }

  /** True if the last key that was read is valid at this time. */
  fits(timeMs: number): boolean {
    return Math.abs(timeMs - this.#lastReadMs) < this.table.limits.withinMs;
  }

  /**
   * Appends the latest entries of another router, whose clock showed `sentMs`. They are not for `onSaved`, because
   * that router tells all others. No key gets a later time, because a late call looks like a clock that is behind.
   */
  append(entries: Uint8Array, sentMs: number): void {
    this.save();
    const nowMs = this.#clock.nowMs();
    if (nowMs < sentMs) shiftTimes(entries, nowMs - sentMs);
    this.table.load(this.table.reconcile(entries, nowMs).unknown, nowMs);
    this.#store();
  }

  /** Adds the entries of another router, even if `parts` fails after some. One merge can run at a time. */
  async merge(parts: AsyncIterable<Uint8Array>): Promise<void> {
    const others: Uint8Array[] = [];
    let isChanged = false;
    try {
      for await (const part of parts) {
        const found = this.table.reconcile(part, this.#clock.nowMs());
        if (found.unknown.length > 0) others.push(found.unknown);
        isChanged ||= found.isChanged;
        await nextTurn();
      }
    } finally {
      if (others.length > 0) await this.#add(others);
      if (others.length > 0 || isChanged) this.#storeAll();
    }
  }

  /** Lets the keys after `sinceMs` follow a jump of the clock. */
  shift(sinceMs: number, byMs: number): void {
    const unsaved = this.table.added - this.#addedBefore;
    this.table.shift(sinceMs, byMs, this.#ownKeys + unsaved);
    this.#storeAll();
  }

  /** Call it after the file has been renamed. */
  movedTo(path: string): void {
    this.#path = path;
  }

  /** Later keys are kept in memory only. Idempotent. */
  close(): void {
    this.#retryAtMs = Infinity;
    this.#closeFile();
  }

  async #add(others: readonly Uint8Array[]): Promise<void> {
    const steps = mergedKeys(this.table, others, () => this.#clock.nowMs());
    let step = steps.next();
    for (; !step.done; step = steps.next()) await nextTurn();
    this.save();
    const { limits } = this.table;
    this.table = Object.assign(step.value, { limits });
    this.#addedBefore = this.table.added;
    if (this.table.evicted === 0) return;
    log.warn(
      "Dedupe stage has no room for the keys of all routers, and forgets the oldest early: raise max_keys",
      { path: this.#path, room: limits.keysMax },
    );
  }

  #storeAll(): void {
    this.save();
    this.#closeFile();
    this.#store();
  }

  #store(): void {
    const { count, added } = this.table;
    const fresh = Math.min(added - this.#addedBefore, count);
    invariant(fresh >= 0, "a file has more keys than its table has got");
    this.#addedBefore = added;
    this.#ownKeys += fresh;
    if (this.table.keepsExpired) {
      this.table.keepsExpired = this.#clock.isInDoubt!(
        this.table.limits.withinMs,
      );
    }
    if (this.#clock.monotonicMs() < this.#retryAtMs) return;
    try {
      this.#stored += fresh;
      if (this.#file && this.#stored <= 2 * count + dedupeChunkKeys) {
        this.#write(fresh);
      } else this.#replace();
    } catch (error) {
      this.#failed("write", error);
    }
  }

  #read(): void {
    const file = Deno.openSync(this.#path, { read: true, write: true });
    this.#file = file;
    const chunk = new Uint8Array(dedupeChunkKeys * entryBytes);
    for (;;) {
      file.seekSync(this.#stored * entryBytes, Deno.SeekMode.Start);
      const length = file.readSync(chunk) ?? 0;
      if (length < entryBytes) break;
      this.table.load(chunk.subarray(0, length), this.#clock.nowMs());
      const count = Math.floor(length / entryBytes);
      this.#lastReadMs = timeOfEntry(viewOf(chunk), (count - 1) * entryBytes);
      this.#stored += count;
    }
    // The next entry replaces an entry that a crash has cut off.
    file.seekSync(this.#stored * entryBytes, Deno.SeekMode.Start);
  }

  #replace(): void {
    const draft = `${this.#path}.new`;
    this.#closeFile();
    Deno.mkdirSync(dirname(draft), {
      recursive: true,
      mode: privateFolderMode,
    });
    this.#file = Deno.openSync(draft, {
      write: true,
      create: true,
      truncate: true,
      mode: privateFileMode,
    });
    this.#write(this.#stored = this.table.count);
    Deno.renameSync(draft, this.#path);
  }

  #write(count: number): void {
    for (const bytes of this.table.latest(count)) {
      for (let at = 0; at < bytes.length;) {
        at += this.#file!.writeSync(bytes.subarray(at));
      }
    }
  }

  #failed(action: "read" | "write", error: unknown): void {
    this.#closeFile();
    this.#retryAtMs = this.#clock.monotonicMs() + dedupeFileRetryMs;
    log.warn(
      `Cannot ${action} the keys of a dedupe stage: duplicates may pass after a restart`,
      { path: this.#path, reason: messageOf(error) },
    );
  }

  #closeFile(): void {
    this.#file?.close();
    this.#file = undefined;
  }
}
