/**
 * Stores the dead letters of a node, in its own Deno KV file.
 *
 * - A dead letter is durable when its `put` resolves: it survives a crash of the process and of the
 *   machine. If a failed `put` is repeated with the same dead letters, none is stored twice.
 * - When a limit is reached, `put` rejects with ResourceExhausted, and nothing is deleted to make
 *   room. If only some dead letters fit, these are stored and their records are settled.
 * - A held dead letter (`hold`) can be neither deleted nor held by others. If it fails again, it
 *   keeps its id: its first failed part waits in memory until `replace`, and further parts get new ids.
 * - What is deleted also leaves the file, soon after and at the close.
 * - Expired dead letters are deleted, but not in the first ten minutes after a start, and not
 *   because of a clock that is wrong for less than that.
 *
 * `openKvDeadLetters` opens the store.
 */
import type {
  DeadLetterPort,
  FailedRecord,
  LetterBounds,
} from "../flow/ports.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import { SteadyClock } from "../../base/steady_clock.ts";
import type { EndedLetters } from "./ended_letters.ts";
import type { ErasingKv, LetterWrite } from "./erasing_kv.ts";
import type { LetterNote } from "./letter_note.ts";
import type { SpareStore } from "./spare_store.ts";
import { StoreSpares } from "./store_spares.ts";
import type {
  KeptLetter,
  LetterFilter,
  LetterSinkPort,
  LetterStats,
} from "./letter.ts";
import type { IndexedLetter } from "./letter_index.ts";
import {
  LetterReader,
  portions,
  type Reading,
  undamaged,
} from "./letter_reader.ts";
import { LetterIntake, type LetterIntakeParts } from "./letter_intake.ts";
import { removeWrites } from "./letter_record.ts";
import { putIntoSink } from "./sink_letters.ts";
import { LetterExpiry } from "./letter_expiry.ts";
import type { LetterUsage } from "./letter_usage.ts";
import { LetterTally } from "./letter_tally.ts";
import type { LetterWriter } from "./letter_writer.ts";
import { checkOpen } from "../cluster/store/store_refusals.ts";

/** Dead letters that are checked or deleted before other work gets its turn. */
const letterSliceMax = 5_000;

/** The parts of a store. */
export interface KvDeadLettersParts extends LetterIntakeParts {
  readonly kv: ErasingKv;
  readonly note: LetterNote;
  readonly spareStore: SpareStore;
  readonly ended: EndedLetters;
  /** Name of the store in messages. */
  readonly place: string;
  readonly nodeId: number;
  /** Tells the store from an earlier one of the same node. */
  readonly storeId: string;
  readonly scheduler: Scheduler;
  readonly sinks: LetterSinkPort;
}

/** The other routers, which a change of the store can wait for. */
export interface LetterCluster {
  /** Rejects if new dead letters would get no spares. They are then not stored. */
  beforeKeep(): Promise<void>;
  /** Resolves when the holder of the spares knows the next generation. Otherwise the dead letter is not replaced. */
  beforeReplace(): Promise<void>;
  /** Gets the pipelines of stored dead letters. Their `put` waits for it, and fails with it. */
  afterKeep(pipelineIds: ReadonlySet<string>): Promise<void>;
  /** A deletion waits for it. */
  afterDelete(): Promise<void>;
  /** Rejects unless the holder of the spares answers, and has all deletions so far. */
  confirmDeletions(): Promise<void>;
}

export class KvDeadLetters implements DeadLetterPort, AsyncDisposable {
  readonly storeId: string;
  /** The versionstamp of the commit that opened the store. */
  readonly firstStamp: string;
  readonly usage: Pick<LetterUsage, "changes" | "counts">;
  readonly expiry: LetterExpiry;
  readonly spares: StoreSpares;
  cluster: LetterCluster | undefined;
  readonly #parts: KvDeadLettersParts;
  readonly #writer: LetterWriter;
  readonly #reader: LetterReader;
  readonly #intake: LetterIntake;
  readonly #clock: SteadyClock;
  readonly #stopping: AbortController = new AbortController();
  #closing: Promise<void> | undefined;

  constructor(parts: KvDeadLettersParts) {
    const { kv, index, clock, scheduler } = parts;
    this.#parts = parts;
    this.#clock = new SteadyClock(clock);
    this.#writer = parts.writer;
    this.#reader = new LetterReader(parts);
    this.#intake = new LetterIntake(parts);
    this.storeId = parts.storeId;
    this.firstStamp = kv.stamp;
    this.usage = index.usage;
    this.expiry = new LetterExpiry({
      clock: this.#clock,
      scheduler,
      index,
      slices: () => this.slices(),
      removeExpired: () => this.#removeExpired(),
    });
    this.spares = new StoreSpares({
      ...parts,
      reader: this.#reader,
      intake: this.#intake,
      slices: () => this.#slices({}, "", () => -Infinity),
      remove: (letters) => this.#remove(letters),
      expiryMs: this.#clock.expiryMs,
    });
  }

  /** Number of stored dead letters. */
  get count(): number {
    return this.#parts.index.count;
  }

  /** The versionstamp of the last commit. Each is a greater text than those before. */
  get stamp(): string {
    return this.#parts.kv.stamp;
  }

  /** The highest stored id; empty if there is none. */
  get lastId(): string {
    return this.#parts.index.lastId;
  }

  /** Bytes of all stored dead letters. */
  get bytes(): number {
    return this.#parts.index.bytes;
  }

  async put(
    letters: readonly FailedRecord[],
    bounds: LetterBounds,
  ): Promise<number> {
    const sink = bounds.connector ?? bounds.sinkService;
    if (sink === "") return await this.#keep(letters, bounds);
    const { signal } = this.#stopping;
    const here = await putIntoSink(this.#parts.sinks, sink, letters, signal);
    for (let kept = 0; kept < here.length;) {
      kept += await this.#keep(here.slice(kept), bounds);
    }
    return letters.length;
  }

  /** Stores dead letters that another router moves here: all of them, or none. */
  async adopt(letters: readonly FailedRecord[]): Promise<void> {
    await this.#keep(letters, undefined);
  }

  /** Stores no new dead letters for this time. Resolves when the running writes are done. */
  shut(ms: number): Promise<void> {
    return this.#intake.shut(ms);
  }

  has(id: string): boolean {
    return this.#parts.index.get(id) !== undefined;
  }

  /** Reads a dead letter; undefined if it is not stored. */
  async get(id: string): Promise<KeptLetter | undefined> {
    checkOpen(this.#closing !== undefined);
    const { index } = this.#parts;
    const letter = index.get(id);
    if (letter === undefined || index.isOver(id, this.#clock.expiryMs())) {
      return undefined;
    }
    return undamaged(await this.#reader.read([letter]))[0];
  }

  /** Reads one of the `portions` of a slice. */
  async read(letters: readonly IndexedLetter[]): Promise<Reading[]> {
    // A call of the KV can end at once, and then gives other work no turn.
    await new Promise<void>((resolve) => this.#parts.scheduler.soon(resolve));
    checkOpen(this.#closing !== undefined);
    return await this.#reader.read(letters);
  }

  /**
   * The dead letters that `filter` selects, with ids after `after`, in ascending order. If the caller
   * stops after `wanted` of them, few others are read.
   */
  async *list(
    filter: LetterFilter = {},
    after = "",
    wanted?: number,
  ): AsyncGenerator<KeptLetter, void, void> {
    const { expiryMs } = this.#clock;
    for await (const letters of this.#slices(filter, after, expiryMs, wanted)) {
      for (const some of portions(letters)) {
        for (const letter of undamaged(await this.read(some))) yield letter;
      }
    }
  }

  /** The data in memory of dead letters that `filter` selects, in ascending order and in slices. */
  slices(
    filter: LetterFilter = {},
    after = "",
  ): AsyncGenerator<readonly IndexedLetter[], void, void> {
    return this.#slices(filter, after, this.#clock.expiryMs);
  }

  /** Leaves out the dead letters that have expired at the time of `expiryMs`. */
  async *#slices(
    filter: LetterFilter,
    after: string,
    expiryMs: () => number,
    foundMax?: number,
  ): AsyncGenerator<readonly IndexedLetter[], void, void> {
    const { index, scheduler } = this.#parts;
    for (let from: string | undefined = after; from !== undefined;) {
      checkOpen(this.#closing !== undefined);
      const slice = index.slice(
        filter,
        expiryMs(),
        from,
        letterSliceMax,
        foundMax,
      );
      yield slice.letters;
      from = slice.next;
      await new Promise<void>((resolve) => scheduler.soon(resolve));
    }
  }

  /** Like the counts of `stats`, without reading each dead letter. */
  get counts(): LetterStats["counts"] {
    return this.#parts.index.counts;
  }

  /** Number of dead letters that `filter` selects. */
  async stats(filter: LetterFilter = {}): Promise<LetterStats> {
    const { index } = this.#parts;
    const tally = new LetterTally();
    for await (const letters of this.slices(filter)) {
      tally.add(letters, (each) => index.expiryMsOf(each), this.#clock.nowMs());
    }
    return tally.stats();
  }

  /** Holds a dead letter, so that no other call can delete or hold it. Returns false if that is not possible. */
  hold(id: string): boolean {
    return this.#parts.index.hold(id);
  }

  get heldIds(): ReadonlySet<string> {
    return this.#parts.index.heldIds;
  }

  /** Overwrites a held dead letter with the first failed part of its replay. All other parts must be settled. */
  async replace(id: string): Promise<void> {
    const replacement = this.#intake.replacements.get(id);
    if (!replacement) return;
    checkOpen(this.#closing !== undefined);
    // A store that returns tells by the generation what was adopted. The old spare stands for the new generation too.
    await this.#intake.number(replacement);
    await this.cluster?.beforeReplace();
    await this.#keep([replacement], undefined);
  }

  /** Releases a held dead letter. */
  release(id: string): void {
    this.#intake.replacements.delete(id);
    this.#parts.index.release(id);
  }

  /** Deletes held dead letters, and releases them. */
  async settle(...ids: readonly string[]): Promise<void> {
    await this.#remove(this.#indexed(ids), this.#parts.ended.add(ids));
  }

  /** Like `settle`, for dead letters that another router has now. */
  async removeMoved(ids: readonly string[]): Promise<void> {
    await this.#remove(this.#indexed(ids));
  }

  /**
   * Deletes the dead letters that `filter` selects, except held ones. Resolves with their number.
   * Rejects if their spares would stay, because the loss of this disk would then bring them back.
   */
  async discard(filter: LetterFilter): Promise<number> {
    await this.cluster?.confirmDeletions();
    let discarded = 0;
    for await (const letters of this.slices(filter)) {
      const free = letters.filter(({ id }) => this.hold(id));
      await this.#remove(free, this.#parts.ended.add(free.map(({ id }) => id)));
      discarded += free.length;
    }
    if (discarded > 0) await this.cluster?.confirmDeletions();
    return discarded;
  }

  /** Removes the bytes of all deleted dead letters and spares from the file now. */
  erase(): Promise<void> {
    return this.#parts.kv.erase();
  }

  /** Refuses new calls. Resolves when the running ones are done. Idempotent. */
  close(): Promise<void> {
    return this.#closing ??= this.#close();
  }

  /** Same as `close`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#stopping.abort();
    await this.expiry.close();
    await this.#reader.idle();
    await this.#writer.idle();
    await this.#parts.kv.close();
  }

  async #keep(
    letters: readonly FailedRecord[],
    bounds: LetterBounds | undefined,
  ): Promise<number> {
    checkOpen(this.#closing !== undefined);
    if (this.cluster) {
      await this.cluster.beforeKeep();
      checkOpen(this.#closing !== undefined);
    }
    const count = await this.#intake.keep(letters, bounds);
    await this.cluster?.afterKeep(
      new Set(letters.slice(0, count).map((each) => each.pipelineId)),
    );
    return count;
  }

  #indexed(ids: readonly string[]): IndexedLetter[] {
    checkOpen(this.#closing !== undefined);
    return ids.flatMap((id) => this.#parts.index.get(id) ?? []);
  }

  /** Deletes dead letters that are held for this, after the writes `first`. */
  async #remove(
    letters: readonly IndexedLetter[],
    first: readonly LetterWrite[] = [],
  ): Promise<void> {
    const { index } = this.#parts;
    if (letters.length === 0) return;
    try {
      await this.#writer.write(removalsOf(letters, first));
      for (const { id } of letters) index.remove(id);
    } finally {
      for (const { id } of letters) this.release(id);
    }
    await this.cluster?.afterDelete();
  }

  async *#removeExpired(): AsyncGenerator<readonly IndexedLetter[]> {
    const { index } = this.#parts;
    for await (const letters of this.#slices({}, "", () => -Infinity)) {
      const nowMs = this.#clock.expiryMs();
      const over = letters.filter(({ id }) =>
        index.isOver(id, nowMs) && index.hold(id)
      );
      await this.#remove(over);
      yield over;
    }
  }
}

function* removalsOf(
  letters: readonly IndexedLetter[],
  first: readonly LetterWrite[],
): ReturnType<typeof removeWrites> {
  yield* first;
  for (const { id, body } of letters) yield* removeWrites(id, body);
}
