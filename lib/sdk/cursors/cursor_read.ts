/**
 * One read of a partition with cursors. The router treats a known number as a duplicate, so no
 * number may be used twice. Each read therefore reserves its numbers in the checkpoint before it
 * sends a record.
 */
import { abortable } from "../../base/abortable.ts";
import { systemClock } from "../../base/clock.ts";
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import { pause, withTimeout } from "../../base/pause.ts";
import {
  onBeat,
  type Scheduler,
  systemScheduler,
} from "../../base/scheduler.ts";
import type { CursorSource, CursorStart } from "./cursor_record.ts";
import { CursorLedger } from "./cursor_ledger.ts";
import {
  advanceCursor,
  type CursorStore,
  firstNumber,
  numberAfter,
  type SavedCursor,
} from "./cursor_store.ts";
import { cursorNumbers, cursorSaveMs, lastCursorMs } from "./limits.ts";
import type { Rewind } from "./rewind.ts";

/** Time for the cluster to store a cursor. Then the read waits for that, so that a fault repeats no more records. */
const cursorSaveWaitMs = 1_000;
/** Saves of all cursors in a thread. With many busy partitions, the pauses get longer. */
const cursorSavesPerSecond = 500;
/** Records after the oldest unsettled one of a read with cursors. At this number the read waits. */
export const cursorLagRecordsMax = 100_000;

/** The errors of a save during a stall or an election. */
const passingCodes: readonly Code[] = [
  Code.Unavailable,
  Code.DeadlineExceeded,
  Code.Aborted,
  Code.Canceled,
];

export interface CursorReadParts {
  readonly source: Pick<CursorSource, "stored">;
  readonly store: CursorStore;
  readonly report: (error: unknown) => void;
  readonly sourceId: string;
  readonly partition: number;
  /** Above all numbers that the router knows. */
  readonly position: bigint;
  /** The last read of the partition in this thread. It has ended. */
  readonly earlier?: CursorRead | undefined;
  /** A cursor before the stored one. The read begins there, and stores no cursor. */
  readonly from?: string | undefined;
  /** True if no other process reads the partition, and no restore can happen while this process runs. @default false */
  readonly isAlone?: boolean | undefined;
  /** @default that of the system */
  readonly scheduler?: Scheduler;
}

/** The reads of this thread whose cursors are moving. They share the rate of saves. */
let savers = 0;

export class CursorRead {
  readonly #parts: CursorReadParts;
  readonly ledger: CursorLedger;
  /** The time of the last ack, by the monotonic clock. */
  settledAtMs = 0;
  /** Aborts when the read takes no more records. Acks can still arrive. */
  readonly #ending = new AbortController();
  /** Aborts when no more records come, so that a save need not wait for its turn. */
  readonly #finishing = new AbortController();
  #saved: SavedCursor;
  /** What earlier reads had stored when this one started. */
  readonly #before: SavedCursor | undefined;
  /** True if this process has made all reads of the partition, so that no restore has hidden any. */
  #knowsAllReads = false;
  #isReserved = false;
  #saving: Promise<void> | undefined;
  /** Set while the cluster stores no cursor. Resolves when it does again. */
  #slowSave: PromiseWithResolvers<void> | undefined;
  /** The error of the latest save, if that has failed. */
  #failure: ConveyorError | undefined;
  #skipsPause = false;
  /** The rewinds that this read has begun, each with the number of its first record. The cursor has not reached them. */
  #rewinds: { readonly first: bigint; readonly rewind: Rewind }[] = [];
  #wake: () => void = () => {};

  private constructor(
    parts: CursorReadParts,
    saved: SavedCursor,
    before: SavedCursor | undefined,
  ) {
    const { position } = parts;
    const first = saved.reserved > position ? saved.reserved : position;
    this.#parts = parts;
    this.#ending.signal.onabort = () => this.#finishing.abort();
    this.#before = before;
    this.ledger = new CursorLedger(parts.from ?? saved.cursor, first);
    this.#saved = { ...saved, reserved: first + cursorNumbers };
  }

  /** Loads the stored cursor. If no other read has followed the earlier one, its last cursor is stored first. */
  static async start(
    { earlier, ...parts }: CursorReadParts,
  ): Promise<CursorRead> {
    const { store, sourceId, partition } = parts;
    if (earlier && earlier.#isUnsaved) await earlier.#save();
    const restoredAt = await store.restoredAt?.();
    const latest = await store.load(sourceId, partition);
    const epoch = await store.epoch(sourceId, partition);
    const { cursor, rewind }: Partial<SavedCursor> = latest?.epoch === epoch
      ? latest
      : {};
    // An operator can delete a cursor, and then reset the offset that has taken over its numbers.
    const isFirst = latest === undefined && epoch === 0;
    const knowsAllReads = parts.isAlone === true &&
      (earlier ? earlier.#knowsAllReads : isFirst);
    const known = latest?.reserved ?? firstNumber;
    const reserved = isFirst || knowsAllReads
      ? known
      : numberAfter(known, systemClock.nowMs());
    const saved = {
      cursor,
      reserved,
      epoch,
      ...rewind && { rewind },
      ...restoredAt !== undefined && { restoredAt },
    };
    const read = new CursorRead(parts, saved, latest);
    read.#knowsAllReads = knowsAllReads;
    return read;
  }

  /** True if an operator has ever reset the partition. */
  get wasReset(): boolean {
    return this.#saved.epoch > 0;
  }

  /** The cursor that the cluster has, as far as this read knows. */
  get stored(): string | undefined {
    return this.#saved.cursor;
  }

  /** The rewind that counts for the next records. */
  get rewind(): Rewind | undefined {
    return this.#rewinds.at(-1)?.rewind ?? this.#saved.rewind;
  }

  /**
   * Carries out new requests to rewind behind the last record, so the next item must follow `ledger.end`. Until the
   * earlier records are settled, the stored cursor lacks these requests, and a read after a crash carries them out.
   */
  async takeRewinds(): Promise<void> {
    const { store, sourceId, partition } = this.#parts, { ledger } = this;
    const atEnd = { ...this.#saved, cursor: ledger.end, rewind: this.rewind };
    const { cursor, rewind } =
      await store.rewound?.(sourceId, partition, atEnd) ?? atEnd;
    if (!rewind || rewind.id === atEnd.rewind?.id) return;
    this.#rewinds.push({ first: ledger.next, rewind });
    this.skip(cursor!);
  }

  /** True if the read takes no more records. */
  get isEnding(): boolean {
    return this.#ending.signal.aborted;
  }

  /**
   * Yields the items of the source until it ends or `pulling` aborts. An item comes when numbers are
   * reserved for its cursors. The caller adds its records to the ledger.
   * While the read is too far ahead of its oldest record, it yields what `waiting` makes, again after each ack.
   */
  async *items<Item, Wait = never>(
    source: { read(start: CursorStart): AsyncIterable<Item> },
    cursorsIn: (item: Item) => number,
    pulling: AbortSignal,
    waiting?: (awaitedAcks: number) => Wait,
  ): AsyncGenerator<Item | Wait> {
    const { partition } = this.#parts;
    const { signal } = this.#ending;
    const end = (): void => this.#ending.abort();
    if (pulling.aborted) return;
    pulling.addEventListener("abort", end);
    try {
      const { cursor } = this.ledger;
      const items = source.read({ partition, cursor, signal });
      for await (const item of untilAborted(items, signal)) {
        const count = cursorsIn(item);
        const next = this.ledger.next + BigInt(count);
        if (signal.aborted || next > this.#saved.reserved) break;
        if (count > 0 && !this.#isReserved) await this.#reserve();
        // A crash would repeat all records behind the stored cursor.
        if (this.#slowSave) await abortable(this.#slowSave.promise, signal);
        if (signal.aborted) break;
        yield item;
        while (this.ledger.size > cursorLagRecordsMax && !signal.aborted) {
          const acked = this.#nextAck();
          if (waiting) yield waiting(this.ledger.unsettled);
          await acked;
        }
      }
    } catch (error) {
      if (signal.aborted) return;
      // The error ends the acks too, and the next read would repeat the records in flight.
      await this.#settledBut(0);
      throw error;
    } finally {
      pulling.removeEventListener("abort", end);
      end();
    }
  }

  /** As in CursorLedger. The new cursor is saved soon. */
  settle(base: bigint, borders: readonly number[]): void {
    // A router acks the note of a wait too. Another note would answer that ack, without end.
    if (borders.length > 0) this.#wake();
    this.ledger.settle(base, borders);
    this.settledAtMs = systemClock.monotonicMs();
    this.#saveSoon();
  }

  /** As in CursorLedger. The new cursor is saved soon. */
  skip(cursor: string): void {
    this.ledger.skip(cursor);
    this.#saveSoon();
  }

  /** The next acks have waited already. If a save is running, another one follows it at once. */
  skipPause(): void {
    this.#skipsPause = true;
  }

  /** Waits until all records are settled and their cursor is stored. Throws if it is not. */
  async finish(): Promise<void> {
    await this.#settledBut(0);
    this.#finishing.abort();
    await this.#saving;
    if (this.isEnding || this.#isUnsaved) {
      throw new ConveyorError(Code.Unavailable, "Cannot save the last cursor");
    }
  }

  /** Resolves with true when all records are settled, or with false when `signal` aborts. */
  async settles(signal: AbortSignal): Promise<boolean> {
    await this.#settledBut(0, AbortSignal.any([signal, this.#ending.signal]));
    return this.ledger.size === 0;
  }

  /** Stops reading, and saves the cursor. Idempotent. */
  async close(): Promise<void> {
    this.#ending.abort();
    this.#saveSoon();
    await this.#saving;
  }

  /**
   * After `close`, saves the cursor again through a stall or an election. Each save is a usual one, which yields to a
   * reset, a restore and a later read. Resolves with false if `lastCursorMs` or `leaving` has ended these saves.
   */
  outlastStall(leaving: AbortSignal): Promise<boolean> {
    return withTimeout(lastCursorMs, async (late) => {
      const signal = AbortSignal.any([leaving, late]);
      while (this.#isStalled && !signal.aborted) {
        this.#saveSoon();
        await abortable(this.#saving!, signal).catch(() => {});
        if (this.#isStalled) await pause(cursorSaveMs, signal);
      }
      return !this.#isStalled;
    });
  }

  /** True if the cursor is not stored, and another save can help. */
  get #isStalled(): boolean {
    const code = this.#failure?.code ?? Code.Unavailable;
    return this.#isUnsaved && passingCodes.includes(code);
  }

  async #reserve(): Promise<void> {
    const { store, sourceId, partition } = this.#parts;
    // The source can be idle for days before its first record.
    const latest = await store.load(sourceId, partition), before = this.#before;
    // A reset to a time can come between the two questions of `start`.
    if (latest?.epoch !== before?.epoch) return this.#ending.abort();
    // A cursor must not go back: the source may have deleted what the later one covers.
    if (
      latest?.reserved !== before?.reserved ||
      latest?.cursor !== before?.cursor ||
      JSON.stringify(latest?.rewind) !== JSON.stringify(before?.rewind)
    ) {
      return this.#ending.abort();
    }
    await store.save(sourceId, partition, this.#saved);
    this.#isReserved = true;
  }

  /** Waits until at most `count` records follow the cursor, or `signal` aborts. */
  async #settledBut(
    count: number,
    signal: AbortSignal = this.#ending.signal,
  ): Promise<void> {
    while (this.ledger.size > count && !signal.aborted) {
      await this.#nextAck(signal);
    }
  }

  /** Also resolves when `signal` aborts. */
  #nextAck(signal: AbortSignal = this.#ending.signal): Promise<void> {
    const acked = new Promise<void>((resolve) => this.#wake = resolve);
    return abortable(acked, signal).catch(() => {});
  }

  #saveSoon(): void {
    if (!this.#saving && this.#isUnsaved) this.#saving = this.#keepSaving();
  }

  get #isUnsaved(): boolean {
    return this.#isReserved && this.#parts.from === undefined &&
      (this.ledger.cursor !== this.#saved.cursor ||
        this.#reachedRewind !== this.#saved.rewind);
  }

  /** The rewind that belongs to the ledger's cursor. */
  get #reachedRewind(): Rewind | undefined {
    return this.#rewinds.findLast(({ first }) => first <= this.ledger.oldest)
      ?.rewind ?? this.#saved.rewind;
  }

  async #keepSaving(): Promise<void> {
    const { signal } = this.#finishing;
    const { scheduler = systemScheduler } = this.#parts;
    savers++;
    while (this.#isUnsaved) {
      this.#skipsPause = false;
      // The stall that fails an older save can be over, because the cluster has just stored a pause.
      const isLast = signal.aborted;
      const cancel = scheduler.after(cursorSaveWaitMs, () => this.#holdReads());
      try {
        await this.#save();
        this.#failure = undefined;
        this.#releaseReads();
      } catch (error) {
        if (!this.#failure) this.#parts.report(error);
        this.#failure = asConveyorError(error);
        if (isLast) break;
        if (this.#isUnsaved) this.#holdReads();
      } finally {
        cancel();
      }
      const shareMs = savers * 1_000 / cursorSavesPerSecond;
      if (this.#skipsPause && shareMs <= cursorSaveMs) continue;
      await pause(Math.max(cursorSaveMs, shareMs), signal, onBeat(scheduler));
    }
    savers--;
    this.#releaseReads();
    this.#saving = undefined;
  }

  #holdReads(): void {
    this.#slowSave ??= Promise.withResolvers();
  }

  #releaseReads(): void {
    this.#slowSave?.resolve();
    this.#slowSave = undefined;
  }

  async #save(): Promise<void> {
    const { source, store, sourceId, partition } = this.#parts;
    const cursor = this.ledger.cursor!;
    const rewind = this.#reachedRewind;
    const saved = { ...this.#saved, cursor, ...rewind && { rewind } };
    if (!await advanceCursor(store, sourceId, partition, saved)) {
      this.#isReserved = false;
      return this.#ending.abort();
    }
    this.#saved = saved;
    this.#rewinds = this.#rewinds.filter((it) =>
      it.rewind.id > (rewind?.id ?? 0)
    );
    await source.stored?.(partition, cursor);
  }
}

/** Stops waiting when `signal` aborts, even if the source ignores it and waits for its next record. */
export async function* untilAborted<T>(
  items: AsyncIterable<T>,
  signal: AbortSignal,
): AsyncGenerator<T> {
  const iterator = (async function* () {
    yield* items;
  })();
  let endWait: ((next?: IteratorResult<T>) => void) | undefined;
  const abort = (): void => endWait?.();
  signal.addEventListener("abort", abort);
  try {
    while (!signal.aborted) {
      const next = await new Promise<IteratorResult<T> | undefined>(
        (resolve, reject) => {
          endWait = resolve;
          iterator.next().then(resolve, reject);
        },
      );
      if (!next || next.done) return;
      yield next.value;
    }
  } finally {
    signal.removeEventListener("abort", abort);
    iterator.return().catch(() => {});
  }
}
