/**
 * Stores the dead letters of a node, in its own Deno KV file.
 *
 * - A dead letter is durable when its `put` resolves: it survives a crash of the process and of the
 *   machine. If a failed `put` is repeated with the same dead letters, none is stored twice.
 * - When a limit is reached, `put` rejects with ResourceExhausted, and nothing is deleted to make
 *   room. If only some dead letters fit, these are stored and their records are settled.
 * - A held dead letter (`hold`) can be neither deleted nor held by others. If it fails again, it
 *   keeps its id.
 * - Expired dead letters are deleted, but not in the first ten minutes after a start, and not
 *   because of a clock that is wrong for less than that.
 *
 * `openKvDeadLetters` opens the store.
 */
import type { Clock } from "../../base/clock.ts";
import type {
  DeadLetterPort,
  FailedRecord,
  LetterBounds,
} from "../flow/ports.ts";
import { letterSliceMax, letterSweepMs } from "../limits.ts";
import { log } from "../../base/log.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import { SteadyClock } from "../../base/steady_clock.ts";
import type { Kv } from "../../metadata/store/kv.ts";
import {
  headOf,
  type KeptLetter,
  type LetterFilter,
  type LetterHead,
  type LetterSinkPort,
  type LetterStats,
} from "./letter.ts";
import type { LetterIds } from "./letter_id.ts";
import type { IndexedLetter, LetterIndex } from "./letter_index.ts";
import { LetterReader, portions } from "./letter_reader.ts";
import {
  bodyOf,
  keepWrites,
  type LetterBody,
  removeWrites,
  storedBytes,
} from "./letter_record.ts";
import {
  LetterRoom,
  type LetterRoomBounds,
  type Refusal,
} from "./letter_room.ts";
import { joinRecords } from "./letter_source.ts";
import { LetterTally } from "./letter_tally.ts";
import type { LetterWriter } from "./letter_writer.ts";
import { checkOpen } from "../../metadata/store/store_refusals.ts";
import { numberHashOf } from "./letter_search.ts";

/** The parts of a store. */
export interface KvDeadLettersParts {
  readonly kv: Kv;
  readonly writer: LetterWriter;
  /** Name of the store in messages. */
  readonly place: string;
  readonly nodeId: number;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** The contents of the KV. */
  readonly index: LetterIndex;
  readonly ids: LetterIds;
  /** Higher than every number in the KV. */
  readonly generation: number;
  readonly bounds: LetterRoomBounds;
  /** Retention time if the pipeline sets none. */
  readonly ageMs: number;
  readonly sinks: LetterSinkPort;
}

/** The id of a dead letter, kept for repeated puts. */
interface Place {
  readonly id: string;
  readonly generation: number;
  kept: boolean;
}

/** A dead letter that is being written. */
interface Draft {
  readonly place: Place;
  readonly head: LetterHead;
  readonly body: LetterBody;
  readonly record: Uint8Array;
  /** The old body that this one replaces. */
  readonly old: LetterBody | undefined;
}

export class KvDeadLetters implements DeadLetterPort, AsyncDisposable {
  readonly #parts: KvDeadLettersParts;
  readonly #writer: LetterWriter;
  readonly #reader: LetterReader;
  readonly #room: LetterRoom;
  readonly #places: WeakMap<FailedRecord, Place> = new WeakMap();
  readonly #clock: SteadyClock;
  readonly #stopping: AbortController = new AbortController();
  #generation: number;
  #cancelSweep: () => void;
  #sweeping: Promise<void> | undefined;
  #closing: Promise<void> | undefined;

  constructor(parts: KvDeadLettersParts) {
    const { kv, place, index, bounds, clock, scheduler } = parts;
    this.#parts = parts;
    this.#clock = new SteadyClock(clock);
    this.#writer = parts.writer;
    this.#reader = new LetterReader(kv, place, index, scheduler);
    this.#room = new LetterRoom(index, bounds);
    this.#generation = parts.generation;
    this.#cancelSweep = this.#sweepLater();
  }

  /** Number of stored dead letters. */
  get count(): number {
    return this.#parts.index.count;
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
    const { sinkService } = bounds;
    if (sinkService === "") return await this.#keep(letters, bounds);
    // A replayed dead letter that failed again stays here, with its history.
    const returned = letters.filter(({ replayOf }) => replayOf !== undefined);
    const others = letters.filter(({ replayOf }) => replayOf === undefined);
    const { sinks } = this.#parts;
    // The sink refused these for good, so they are stored here.
    const refused = others.length === 0
      ? []
      : await sinks.put(sinkService, others, this.#stopping.signal);
    if (refused.length > 0) {
      log.warn("A sink refused dead letters; they are stored here instead", {
        sinkService,
        letters: refused.length,
      });
    }
    const here = [...returned, ...refused];
    for (let kept = 0; kept < here.length;) {
      kept += await this.#keep(here.slice(kept), bounds);
    }
    return letters.length;
  }

  /** Reads a dead letter; undefined if it is not stored. */
  async get(id: string): Promise<KeptLetter | undefined> {
    checkOpen(this.#closing !== undefined);
    const { index, nodeId } = this.#parts;
    const letter = index.get(id);
    if (letter === undefined || index.isOver(id, this.#clock.expiryMs())) {
      return undefined;
    }
    const read = await this.#reader.read(letter);
    return read && { ...read, nodeId };
  }

  /** The dead letters that `filter` selects, with ids after `after`, in ascending order. */
  async *list(
    filter: LetterFilter = {},
    after = "",
  ): AsyncGenerator<KeptLetter, void, void> {
    const { nodeId } = this.#parts;
    for await (const letters of this.slices(filter, after)) {
      for (const some of portions(letters)) {
        checkOpen(this.#closing !== undefined);
        const read = await Promise.all(
          some.map((letter) => this.#reader.read(letter)),
        );
        for (const letter of read) if (letter) yield { ...letter, nodeId };
      }
    }
  }

  /** The data in memory of dead letters that `filter` selects, in ascending order and in slices. */
  async *slices(
    filter: LetterFilter = {},
    after = "",
  ): AsyncGenerator<readonly IndexedLetter[], void, void> {
    const { index, scheduler } = this.#parts;
    for (let from: string | undefined = after; from !== undefined;) {
      checkOpen(this.#closing !== undefined);
      const slice = index.slice(
        filter,
        this.#clock.expiryMs(),
        from,
        letterSliceMax,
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
    const tally = new LetterTally();
    for await (const letters of this.slices(filter)) tally.add(letters);
    return tally.stats();
  }

  /** Holds a dead letter, so that no other call can delete or hold it. Returns false if that is not possible. */
  hold(id: string): boolean {
    return this.#parts.index.hold(id);
  }

  /** Releases a held dead letter. */
  release(id: string): void {
    this.#parts.index.release(id);
  }

  /** Deletes a held dead letter, and releases it. */
  async settle(id: string): Promise<void> {
    checkOpen(this.#closing !== undefined);
    const letter = this.#parts.index.get(id);
    if (letter) await this.#remove([letter]);
  }

  /**
   * Deletes the dead letters that `filter` selects, except held ones. Resolves with their number.
   */
  async discard(filter: LetterFilter): Promise<number> {
    let discarded = 0;
    for await (const letters of this.slices(filter)) {
      const free = letters.filter(({ id }) => this.hold(id));
      await this.#remove(free);
      discarded += free.length;
    }
    return discarded;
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
    this.#cancelSweep();
    this.#stopping.abort();
    await this.#sweeping;
    await this.#reader.idle();
    await this.#writer.idle();
    this.#parts.kv.close();
  }

  /**
   * Stores as many of the dead letters as there is room for. Resolves with their number, at least
   * one.
   */
  async #keep(
    letters: readonly FailedRecord[],
    bounds: LetterBounds,
  ): Promise<number> {
    checkOpen(this.#closing !== undefined);
    const { index } = this.#parts;
    const { drafts, count, refusal } = this.#admit(letters, bounds);
    try {
      await this.#writer.write(writesOf(drafts));
      for (const { head, body, record, place } of drafts) {
        index.add(head, body, numberHashOf(record));
        place.kept = true;
      }
    } finally {
      for (const { head, body, old } of drafts) {
        if (!old) this.#room.give(head.pipelineId, storedBytes(head, body));
      }
    }
    if (refusal && count === 0) throw refusal;
    return count;
  }

  /** Assigns places to the dead letters, up to the first one without room. */
  #admit(
    letters: readonly FailedRecord[],
    bounds: LetterBounds,
  ): {
    readonly drafts: readonly Draft[];
    readonly count: number;
    readonly refusal: Refusal;
  } {
    const { index, ageMs, clock } = this.#parts;
    const drafts: Draft[] = [];
    for (const [count, letter] of letters.entries()) {
      if (letter.keptAs && index.get(letter.keptAs)) continue;
      const place = this.#placeOf(letter);
      if (place.kept) continue;
      const expiresAtMs = Math.max(letter.lastFailureMs, clock.nowMs()) +
        (bounds.ageMsMax ?? ageMs);
      const head = headOf(letter, place.id, expiresAtMs);
      const record = joinRecords(letter);
      const body = bodyOf(record.length, place.generation);
      const old = index.get(place.id)?.body;
      // One that is stored already stays, even if the limits are lower now.
      if (!old) {
        const { pipelineId } = head;
        const bytes = storedBytes(head, body);
        const refusal = this.#room.take(pipelineId, bytes, bounds.recordsMax);
        if (refusal) {
          // It was not written before, so it gets its id now.
          this.#places.delete(letter);
          return { drafts, count, refusal };
        }
      }
      drafts.push({ place, head, body, record, old });
    }
    return { drafts, count: letters.length, refusal: undefined };
  }

  #placeOf(letter: FailedRecord): Place {
    let place = this.#places.get(letter);
    if (place === undefined) {
      const { index, ids, clock } = this.#parts;
      const { replayOf, keptAs } = letter;
      const id = replayOf !== undefined && index.returnsTo(replayOf)
        ? replayOf
        : keptAs ?? ids.next(clock.nowMs());
      place = { id, generation: this.#generation++, kept: false };
      this.#places.set(letter, place);
    }
    return place;
  }

  /** Deletes dead letters that are held for this. */
  async #remove(letters: readonly IndexedLetter[]): Promise<void> {
    const { index } = this.#parts;
    try {
      await this.#writer.write(removalsOf(letters));
      for (const { id } of letters) index.remove(id);
    } finally {
      for (const { id } of letters) index.release(id);
    }
  }

  #sweepLater(): () => void {
    return this.#parts.scheduler.after(letterSweepMs, () => {
      this.#sweeping = this.#sweep().catch((error) => {
        log.warn("Cannot delete expired dead letters, trying again later", {
          error,
        });
      }).finally(() => {
        if (!this.#closing) this.#cancelSweep = this.#sweepLater();
      });
    });
  }

  async #sweep(): Promise<void> {
    const { index } = this.#parts;
    let removed = 0;
    while (!this.#closing) {
      const over = index.expired(this.#clock.expiryMs(), letterSliceMax);
      if (over.length === 0) break;
      await this.#remove(over.filter(({ id }) => index.hold(id)));
      removed += over.length;
    }
    if (removed > 0) {
      log.info("Expired dead letters deleted", { removed });
    }
  }
}

function* writesOf(
  drafts: readonly Draft[],
): ReturnType<typeof keepWrites> {
  for (const { head, body, record, old } of drafts) {
    yield* keepWrites(head, body, record, old);
  }
}

function* removalsOf(
  letters: readonly IndexedLetter[],
): ReturnType<typeof removeWrites> {
  for (const { id, body } of letters) yield* removeWrites(id, body);
}
