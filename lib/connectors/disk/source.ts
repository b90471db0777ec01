/** The reading side of the buffer `disk`. A record counts as settled when the router has stored a cursor behind it. */
import { bufferedSource } from "../shared/buffer/messages.ts";
import { Unpacker } from "../shared/buffer/unpacker.ts";
import type {
  Reader,
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageContext,
} from "../shared/contract/contract.ts";
import type {
  BacklogInspector,
  StoredCursor,
} from "../shared/contract/inspection.ts";
import type { LagMeter } from "../shared/contract/lag.ts";
import type { TimeAnswer } from "../shared/source/start_time.ts";
import { BatchBuilder } from "../../core/records/batch_builder.ts";
import { releaseBytes } from "../../core/net/runtime/release_bytes.ts";
import { BufferFile } from "./buffer_file.ts";
import type { View } from "./view.ts";
import {
  type Cursor,
  cursorText,
  holeGap,
  lossGap,
  parseCursor,
  type Start,
  startOf,
} from "./cursor.ts";
import type { DiskOptions } from "./definition.ts";
import { distanceIn, pausedLag } from "./lag.ts";
import { type Batch, DamageError } from "./tables.ts";
import { reachWarning } from "../shared/buffer/reach.ts";

/** A read takes no further row when it has this many records, or bytes. */
const diskReadRecords = 2_000;
const diskReadBytes = 512 * 1024;

export const driver: SourceDriver<DiskOptions> = {
  open: (options, stage) => new DiskReader(options, stage),
  findTime: (options, stage, { ms }) =>
    BufferFile.lend(
      options,
      stage,
      (file) => findTime(file, options, stage, ms),
    ),
  pausedLag: (...request) => Promise.try(pausedLag, ...request),
  inspect: (...request) => Promise.resolve(diskInspector(...request)),
};

/** What a read finds at its cursor. */
interface Found {
  /** The offset of the first record that the file still has. */
  readonly first: number;
  /** They follow each other from there. */
  readonly batches: readonly Batch[];
}

class DiskReader implements Reader {
  readonly lag: LagMeter = {
    unit: "records",
    // The records that `keep` holds expire while the read is idle.
    doubtsIdle: true,
    // deno-lint-ignore require-await -- the contract wants a rejection
    measure: async (cursors) =>
      this.#file.readSettled((view) => distanceIn(view, this.#source, cursors)),
  };
  readonly #options: DiskOptions;
  readonly #source: string;
  readonly #file: BufferFile;
  /** The index of each partition's log, since its last read began. */
  readonly #logs = new Map<number, { id: string; log: number }>();

  constructor(options: DiskOptions, stage: StageContext) {
    this.#options = options;
    this.#source = bufferedSource(stage.stageId);
    this.#file = BufferFile.open(options, stage, this);
  }

  partitions(): number {
    return this.#options.partitions;
  }

  async *read(start: ReadStart): AsyncGenerator<ReadEvent> {
    const { partition, signal, until } = start, file = this.#file;
    const log = file.logOf({ source: this.#source, partition });
    const { end, loss, ...begun } = this.#begin(log, parseCursor(start.cursor));
    const { id } = begun.cursor;
    let { offset } = begun.cursor;
    this.#logs.set(partition, { id, log });
    if (!start.isAhead) file.settle(log, id, offset);
    if (loss) {
      const first = this.#find(log, id, offset)?.first ?? offset;
      yield lossGap(loss, first - offset);
      if (loss.hasOffsets) offset = first;
    }
    // Without a cursor, a restart would not notice that the file was lost.
    const text = cursorText({ ...begun.cursor, offset });
    if (text !== start.cursor) yield { kind: "progress", cursor: text };
    const unpacker = new Unpacker(this.#options);
    let isIdle = false;
    while (!signal.aborted) {
      if (until && offset >= end) return yield { kind: "end" };
      const found = this.#find(log, id, offset);
      // The next read reports the loss of the file.
      if (!found) return;
      if (found.first > offset) {
        yield holeGap(id, offset, found.first);
        offset = found.first;
        yield progressTo({ id, offset, storedMs: 0 });
      } else if (found.batches.length > 0) {
        const events = eventsOf(unpacker, id, offset, found.batches);
        offset = found.batches.at(-1)!.end;
        isIdle = false;
        yield* events;
      } else {
        const changed = file.changed(signal);
        if (file.isFull) yield { kind: "idle", isFull: true };
        else if (!isIdle) yield { kind: "idle" };
        isIdle = true;
        await changed;
      }
    }
  }

  stored(partition: number, text: string): void {
    const cursor = parseCursor(text), known = this.#logs.get(partition);
    if (known && cursor?.id === known.id) {
      this.#file.settle(known.log, known.id, cursor.offset);
    }
  }

  close(): void {
    this.#file.release(this);
  }

  #begin(log: number, saved: Cursor | undefined): Start & { end: number } {
    return this.#file.readSettled(({ tables, head }) => {
      const own = head.logs[log]!;
      const last = saved?.offset
        ? tables.batchAt(log, saved.offset - 1)
        : undefined;
      const sound = last?.isSound ? last : undefined;
      return { ...startOf(head, own, saved, sound), end: own.end };
    });
  }

  /** Small batches are read together. Undefined if the file is no longer `id`. */
  #find(log: number, id: string, offset: number): Found | undefined {
    return this.#file.read((view) => {
      const { end = -1 } = view.head.logs[log] ?? {};
      if (view.head.id !== id || end < offset) return undefined;
      const batches: Batch[] = [];
      let bytes = 0;
      for (let at = offset; at < end; at = batches.at(-1)!.end) {
        const batch = soundBatchAt(this.#file, view, log, at);
        const first = batch ? batch.end - batch.count : end;
        if (first > at) {
          return { first: at === offset ? first : offset, batches };
        }
        batches.push(batch!);
        bytes += batch!.message.length;
        const isEnough = bytes >= diskReadBytes ||
          batch!.end - offset >= diskReadRecords;
        if (isEnough) break;
      }
      const reached = batches.at(-1)?.end ?? end;
      this.#file.readers.noteRead(log, reached - offset, reached < end);
      return { first: offset, batches };
    });
  }
}

/** The sound batch with the record at `offset`, or else the next one. */
function soundBatchAt(
  { store }: BufferFile,
  { tables, head }: View,
  log: number,
  offset: number,
): Batch | undefined {
  let batch = store.salvage(head, log, offset) ?? tables.batchAt(log, offset);
  while (batch && !batch.isSound) {
    if (batch.end > head.logs[log]!.end) {
      throw new DamageError("a row lies beyond the end of its log");
    }
    batch = tables.batchAt(log, batch.end);
  }
  return batch;
}

function progressTo(cursor: Cursor): ReadEvent {
  return { kind: "progress", cursor: cursorText(cursor) };
}

/** The records from `offset` on, without repeats. It frees the messages. */
function eventsOf(
  unpacker: Unpacker,
  id: string,
  offset: number,
  batches: readonly Batch[],
): ReadEvent[] {
  const batch = new BatchBuilder();
  const parts = batches.map(({ end, count, storedMs, message }): Part => {
    const first = end - count, from = batch.count;
    const indexes = unpacker.addNew(batch, message, offset - first, storedMs);
    releaseBytes(message);
    return { from, first, storedMs, indexes };
  });
  const { end, storedMs } = batches.at(-1)!;
  const last = progressTo({ id, offset: end, storedMs });
  if (batch.count === 0) {
    batch.release();
    return [last];
  }
  return [{ kind: "records", batch, cursorAfter: cursorsOf(id, parts) }, last];
}

/** The records that one row gives to a batch, from its place `from` on. */
interface Part {
  readonly from: number;
  /** The offset of the row's first record. `indexes` count from there. */
  readonly first: number;
  readonly indexes: readonly number[];
  readonly storedMs: number;
}

/** A closure inside `eventsOf` could keep the messages in memory. */
function cursorsOf(id: string, parts: readonly Part[]): (i: number) => string {
  return (i) => {
    const { from, first, indexes, storedMs } = parts
      .findLast((part) => part.from <= i)!;
    return cursorText({ id, offset: first + indexes[i - from]! + 1, storedMs });
  };
}

/** The times of a log never go back, so a binary search finds the first batch from `ms` on. */
function findTime(
  file: BufferFile,
  { partitions }: DiskOptions,
  { stageId }: StageContext,
  ms: number,
): TimeAnswer {
  const source = bufferedSource(stageId);
  /** For each partition that has deleted records, and has none before the time: when it stored its oldest one. */
  const oldest: number[] = [];
  const cursors = Array.from({ length: partitions }, (_, partition) => {
    const log = file.logOf({ source, partition });
    return file.read((view) => {
      const { id, logs } = view.head;
      let { trimmed: low, end: high } = logs[log]!;
      while (low < high) {
        const middle = Math.floor((low + high) / 2);
        const batch = soundBatchAt(file, view, log, middle);
        if (batch && batch.storedMs < ms) low = batch.end;
        else high = middle;
      }
      if (low > 0 && low === logs[log]!.trimmed) {
        oldest.push(soundBatchAt(file, view, log, low)?.storedMs ?? Infinity);
      }
      return cursorText({ id, offset: low, storedMs: 0 });
    });
  });
  if (oldest.length === 0) return { cursors };
  const oldestMs = Math.min(...oldest);
  return { cursors, warning: reachWarning(oldestMs) };
}

/**
 * Tells `verify` when the stages behind the buffer have settled what it held. The buffer of a mirror
 * has one partition.
 */
function diskInspector(
  options: DiskOptions,
  stage: StageContext,
  storedCursor: StoredCursor,
): BacklogInspector {
  const name = { source: bufferedSource(stage.stageId), partition: 0 };
  return {
    mark: () =>
      BufferFile.lend(options, stage, (file) => {
        const log = file.logOf(name);
        return file.read(({ head }) => `${head.logs[log]!.end}`);
      }),
    backlog: async (mark) => {
      const progress = await storedCursor() ?? "";
      return (parseCursor(progress)?.offset ?? 0) >= Number(mark)
        ? undefined
        : { waitsFor: "the records in the buffer", progress, needsAcks: true };
    },
    close: () => Promise.resolve(),
  };
}
