/**
 * The file of a pipeline's buffer, as its stages share it in their one Worker. All batches that wait get one
 * flush. Between the writes, short steps delete settled records and shrink the file.
 *
 * A large write first deletes expired records, and takes their pages. SQLite then need not overwrite those with zeros.
 * A small one leaves that to the steps: rows that share pages would make it write three times as many.
 */
import { statfsSync } from "node:fs";
import { dirname } from "node:path";
import { abortable } from "../../base/abortable.ts";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import { nextTurn, pause } from "../../base/pause.ts";
import { bufferTrimMs } from "../shared/buffer/limits.ts";
import type { Packed } from "../shared/buffer/messages.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import type { DiskOptions } from "./definition.ts";
import { addLog, type Head, indexOf, type LogName } from "./head.ts";
import { diskShrinkAfterMs } from "./limits.ts";
import { Logs } from "./logs.ts";
import { type BufferPaths, fileIdOf, pathsOf, sizeOf } from "./paths.ts";
import { ReadersTurn } from "./readers_turn.ts";
import { type Limit, reserveOf, type Room, shouldShrink } from "./room.ts";
import { Store } from "./store.ts";
import type { Tables } from "./tables.ts";
import { canGiveRoom, giveRoom, makeRoom, type View } from "./view.ts";
import { keepMsOf } from "../shared/buffer/options.ts";

/** A file without writes and acks looks this often for expired records. */
const diskQuietMs = 2_000;
/** A file with steady writes empties that log this often. Small writes never overwrite what a large one has left at its end. */
const diskLogAgeMs = 10_000;
/** Bytes that one step deletes or moves. Then other reads and writes have their turn. */
const diskStepBytes = 4 * 1024 * 1024;

export interface Entry extends Packed {
  readonly log: LogName;
}

export interface Appended {
  /** The number of entries that are flushed. They are the first ones. */
  readonly count: number;
  /** Why the next one is not. */
  readonly error?: ConveyorError;
}

/** By path. */
const openFiles = new Map<string, BufferFile>();

export class BufferFile {
  readonly paths: BufferPaths;
  readonly store: Store;
  readonly readers: ReadersTurn = new ReadersTurn();
  /** True if the last write has found no room. */
  isFull = false;
  #options: DiskOptions;
  readonly #isOnce: boolean;
  /** Each user of the file, with the log of its stage. */
  readonly #users = new Map<object, Log>();
  readonly #closing = new AbortController();
  /** The batches for the next flush. */
  #waiting: (readonly Entry[])[] = [];
  #flushed: Promise<readonly Appended[]> | undefined;
  /** The stored cursors that the file does not have yet, by log. */
  readonly #settled = new Map<number, { id: string; offset: number }>();
  #changed = Promise.withResolvers<void>();
  #upkeep: Promise<void> | undefined;
  /** The ends of the expired records at the previous round of the upkeep. */
  #expired: readonly number[] = [];
  #tooLargeSinceMs = Infinity;
  #isRemoved = false;
  #hasAppended = false;
  #logHasDeleted = true;
  #logEmptiedMs = systemClock.monotonicMs();

  private constructor(
    paths: BufferPaths,
    options: DiskOptions,
    isOnce: boolean,
  ) {
    this.#isOnce = isOnce;
    this.paths = paths;
    this.#options = options;
    this.store = new Store(paths, () => this.#log);
  }

  /** For a stage that runs, until `user` releases the file. The options of the newest stage count. */
  static open(
    options: DiskOptions,
    stage: StageContext,
    user: object,
  ): BufferFile {
    const file = BufferFile.#shared(options, stage, user);
    file.#options = options;
    file.#upkeep ??= file.#keepUp();
    return file;
  }

  /** For a step of a command. */
  static lend<T>(
    options: DiskOptions,
    stage: StageContext,
    work: (file: BufferFile) => T,
  ): Promise<T> {
    return Promise.try(() => {
      const file = BufferFile.#shared(options, stage, work);
      try {
        return work(file);
      } finally {
        file.release(work);
      }
    });
  }

  static #shared(
    options: DiskOptions,
    stage: StageContext,
    user: object,
  ): BufferFile {
    const paths = pathsOf(stage);
    const file = openFiles.getOrInsertComputed(
      paths.file,
      () => new BufferFile(paths, options, stage.run !== undefined),
    );
    file.#users.set(user, stage.log);
    return file;
  }

  get exists(): boolean {
    const { file, mark } = this.paths;
    return (fileIdOf(file) ?? fileIdOf(mark)) !== undefined;
  }

  /** Resolves when the entries are flushed, as far as they have room. */
  async append(entries: readonly Entry[]): Promise<Appended> {
    this.#isRemoved = false;
    const at = this.#waiting.push(entries) - 1;
    this.#flushed ??= nextTurn().then(() => this.readers.over()).then(() =>
      this.#flush()
    );
    return (await this.#flushed)[at]!;
  }

  /** The index of a log. */
  logOf(name: LogName): number {
    this.#isRemoved = false;
    const index = this.read(({ head }) => indexOf(head, name));
    return index >= 0 ? index : this.#write(({ head }) => addLog(head, name));
  }

  /** The records before `offset` are settled, and the later ones are not. `id` names the file. */
  settle(log: number, id: string, offset: number): void {
    this.#settled.set(log, { id, offset });
  }

  read<T>(work: (view: View) => T): T {
    return this.#guarded(() =>
      this.store.read((tables, head) => work(this.#view(tables, head)))
    );
  }

  /** As `read`, but the head has the latest cursors. */
  readSettled<T>(work: (view: View) => T): T {
    return this.#settled.size > 0 ? this.#write(work) : this.read(work);
  }

  /** Takes one step of the upkeep. False if there was nothing to do. No record from `due` on counts as expired. */
  tidy(due?: readonly number[]): boolean {
    const step = this.readSettled((view) => this.#nextStep(view, due));
    if (step) this.#write(step);
    return step !== undefined;
  }

  /** Resolves after the next write, or the next round of the upkeep. */
  changed(signal: AbortSignal): Promise<void> {
    return abortable(this.#changed.promise, signal).catch(() => {});
  }

  /** A stage can outlive its pipeline, and serve the next one with that id. Only its next write or read makes a new file. */
  remove(isDrained: boolean): void {
    this.#isRemoved = true;
    this.#settled.clear();
    this.store.remove(isDrained);
  }

  release(user: object): void {
    if (this.#users.size === 1 && this.#users.has(user)) this.#close();
    this.#users.delete(user);
  }

  get #log(): Log {
    return this.#users.values().next().value!;
  }

  #close(): void {
    try {
      if (this.#upkeep) this.tidy();
    } catch {
      // Ignored: the next start deletes the settled records.
    }
    this.#closing.abort();
    openFiles.delete(this.paths.file);
    this.store.close();
  }

  #flush(): readonly Appended[] {
    const batches = this.#waiting.splice(0);
    const startMs = systemClock.monotonicMs();
    this.#flushed = undefined;
    const results = this.#write((view) =>
      batches.map((entries) => this.#append(view, entries))
    );
    this.isFull = results.some(({ error }) => error);
    if (results.some(({ count }) => count > 0)) {
      const records = batches.flat().reduce(
        (sum, it) => sum + it.indexes.length,
        0,
      );
      this.readers.begin(records, startMs);
      this.#hasAppended = true;
      this.#wake();
    }
    return results;
  }

  #append(view: View, entries: readonly Entry[]): Appended {
    for (const [count, { log, bytes, indexes }] of entries.entries()) {
      const limit = makeRoom(view, bytes.length);
      if (limit) return { count, error: this.#fullError(limit, view.room()) };
      view.logs.append(log, bytes, indexes.length);
    }
    return { count: entries.length };
  }

  #fullError(limit: Limit, { disk }: Room): ConveyorError {
    const cause = limit === "max_bytes"
      ? 'its file has reached "max_bytes"'
      : `the disk of ${dirname(this.paths.file)} must keep ${
        reserveOf(disk)
      } bytes free for the router`;
    return new ConveyorError(
      Code.Unavailable,
      `The buffer is full: ${cause}, so sources wait`,
      { problem: { kind: "buffer_full" } },
    );
  }

  async #keepUp(): Promise<void> {
    const { signal } = this.#closing;
    let wasFailing = false;
    for (;;) {
      await this.#nextRound();
      if (signal.aborted) return;
      try {
        if (!this.#isRemoved) await this.#round();
        wasFailing = false;
      } catch (error) {
        if (!wasFailing && !signal.aborted) {
          this.#log.warn("Cannot delete settled records from the buffer yet", {
            error: messageOf(error),
          });
        }
        wasFailing = true;
      }
      this.#wake();
    }
  }

  async #nextRound(): Promise<void> {
    const { signal } = this.#closing;
    for (let ms = 0; ms < diskQuietMs; ms += bufferTrimMs) {
      await pause(bufferTrimMs, signal);
      if (this.#hasAppended || this.#settled.size > 0 || this.isFull) return;
    }
  }

  /** The writes have one round to take the pages of expired records. */
  async #round(): Promise<void> {
    const isBusy = this.#hasAppended;
    this.#hasAppended = false;
    const ends = this.readSettled(({ logs }) => logs.expiredEnds());
    const due = isBusy ? this.#expired : ends;
    this.#expired = ends;
    while (this.tidy(due)) await nextTurn();
    const nowMs = systemClock.monotonicMs();
    const mayWait = isBusy && nowMs - this.#logEmptiedMs < diskLogAgeMs;
    if (mayWait || !this.#logHasDeleted) return;
    this.#logHasDeleted = !this.#guarded(() => this.store.emptyLog());
    this.#logEmptiedMs = nowMs;
  }

  #nextStep(
    view: View,
    due: readonly number[] | undefined,
  ): ((view: View) => void) | undefined {
    const endsOf = ({ logs }: View) =>
      logs.expiredEnds().map((end, log) => Math.min(end, due?.[log] ?? end));
    if (view.logs.hasBefore(endsOf(view))) {
      return (next) => next.logs.trim(endsOf(next), diskStepBytes);
    }
    const room = view.room(), excess = room.usedBytes - room.bytesMax;
    if (excess > 0 && view.logs.hasSettled) {
      return ({ logs }) => logs.evict(Math.min(excess, diskStepBytes));
    }
    const nowMs = systemClock.monotonicMs();
    this.#tooLargeSinceMs = shouldShrink(room, view.logs.backlogBytes())
      ? Math.min(this.#tooLargeSinceMs, nowMs)
      : Infinity;
    if (nowMs - this.#tooLargeSinceMs < diskShrinkAfterMs) return undefined;
    this.#logHasDeleted = true;
    return ({ tables }) => tables.shrink(diskStepBytes);
  }

  #write<T>(work: (view: View) => T): T {
    const result = this.#guarded(() =>
      this.store.write((tables, head) => {
        const view = this.#view(tables, head);
        for (const [log, { id, offset }] of this.#settled) {
          if (id === head.id) view.logs.settle(log, offset);
        }
        const result = work(view);
        this.#logHasDeleted ||= view.logs.hasTrimmed;
        return result;
      })
    );
    this.#settled.clear();
    return result;
  }

  #view(tables: Tables, head: Head): View {
    const { max_bytes: bytesMax } = this.#options;
    const keep = keepMsOf(this.#options);
    const logs = new Logs(tables, head, keep, this.#isOnce);
    /** The disk does not show what this transaction adds. */
    let first: { totalBytes: number; roomBytes: number } | undefined;
    const room = (): Room => {
      const sizes = tables.sizes();
      const fileBytes = sizes.usedBytes + sizes.unusedBytes;
      if (first === undefined) {
        const { bsize, blocks, bavail } = statfsSync(this.paths.file);
        const roomBytes = bsize * bavail + fileBytes;
        first = { totalBytes: bsize * blocks, roomBytes };
      }
      const { totalBytes, roomBytes } = first;
      const disk = { totalBytes, freeBytes: roomBytes - fileBytes };
      return { ...sizes, bytesMax, disk };
    };
    const reclaim = (): boolean => {
      const bytes = this.#reclaim();
      if (first) first.roomBytes += bytes;
      return bytes > 0;
    };
    return { tables, head, logs, room, reclaim };
  }

  /** Asks the running buffers of this disk, the largest first. The file of a paused one may lack a reset of its cursors. */
  #reclaim(): number {
    const folder = dirname(this.paths.file);
    const others = [...openFiles.values()].filter((file) =>
      file !== this && file.#upkeep && dirname(file.paths.file) === folder
    );
    others.sort((a, b) => sizeOf(b.paths.file) - sizeOf(a.paths.file));
    for (const other of others) {
      const bytes = other.#giveRoom();
      if (bytes > 0) return bytes;
    }
    return 0;
  }

  /** Returns the bytes that the disk has got back. */
  #giveRoom(): number {
    try {
      // While another program reads the file, a deletion would free nothing.
      if (!this.readSettled(canGiveRoom) || !this.store.emptyLog()) return 0;
      const bytes = this.#write((view) => giveRoom(view, diskStepBytes));
      return this.store.emptyLog() ? bytes : 0;
    } catch {
      // Ignored: the stages of this file report its faults, and the buffer that asks must go on.
      return 0;
    }
  }

  /** No record is at fault if the file fails. */
  #guarded<T>(work: () => T): T {
    if (this.#isRemoved || this.#closing.signal.aborted) {
      throw new ConveyorError(Code.Unavailable, "The buffer is closed");
    }
    try {
      return work();
    } catch (error) {
      throw new ConveyorError(
        Code.Unavailable,
        `Cannot use the buffer ${this.paths.file}: ${messageOf(error)}`,
      );
    }
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}
