// Pure: no I/O, no clock, no randomness.
/**
 * Queues records until consumers pull them. Each record is sent to one consumer at a time. If the consumer leaves or
 * rejects the record, the next consumer gets it. Records are numbered from 0, in the order in which they arrived.
 */
import { grown } from "../../../proto/record_ids.ts";
import type { RecordJoin, RecordRanges } from "../../../proto/record_join.ts";
import type { SentRecord } from "./withdrawn_records.ts";

enum Place {
  /** Waiting for a consumer. */
  Waiting = 0,
  /** Sent to a consumer. */
  Sent = 1,
  /** Rejected by a consumer, and waiting for the next attempt. */
  Rejected = 2,
  Settled = 3,
  /** Moved to a batch of its own, under a new number. */
  Renumbered = 4,
}

/** The limits for one `take`. */
export interface TakeBounds {
  readonly recordsMax: number;
  readonly bytesMax: number;
}

/** Gives a new number to a record that a consumer would treat as a duplicate. */
export interface Renumbering {
  /** True if the consumer has seen higher numbers than this one, and only `holder` has had the record. */
  hasPassed(consumer: number, number: number, holder: number): boolean;
  /** Returns record `i` of `records` with the number `next`. */
  renumbered(records: RecordRanges, i: number, next: number): RecordRanges;
  /** Notes the highest number that was sent to a consumer. */
  sent(consumer: number, highest: number): void;
}

/** Records that were queued together. Only the queue changes them. */
export class QueuedBatch {
  readonly records: RecordRanges;
  /** Called when all records are settled. */
  readonly whenSettled: () => void;
  /** The number of the first record. */
  readonly first: number;
  readonly places: Uint8Array;
  /** The latest consumer of each record. 0 if it was not sent. */
  readonly holders: Uint32Array;
  /** The new batches of records with a new number, by position. */
  readonly moved: Map<number, QueuedBatch> = new Map();
  waiting: number;
  open: number;

  constructor(records: RecordRanges, first: number, whenSettled: () => void) {
    this.records = records;
    this.first = first;
    this.whenSettled = whenSettled;
    this.waiting = this.open = records.count;
    this.places = new Uint8Array(records.count);
    this.holders = new Uint32Array(records.count);
  }
}

export class PullQueue {
  /** Sorted by number. There are few, one for each lane of the stage. */
  #batches: QueuedBatch[] = [];
  #next = 0;
  /** Number of records that each consumer has. */
  #held: Uint32Array = new Uint32Array(8);

  /** The number of the next record. */
  get next(): number {
    return this.#next;
  }

  /** Number of unsettled records. */
  get open(): number {
    let open = 0;
    for (const batch of this.#batches) open += batch.open;
    return open;
  }

  /** Number of records that wait for a consumer. */
  get waiting(): number {
    let waiting = 0;
    for (const batch of this.#batches) waiting += batch.waiting;
    return waiting;
  }

  /** Number of records that a consumer has. */
  heldBy(consumer: number): number {
    return this.#held[consumer] ?? 0;
  }

  /**
   * Queues records under the next numbers. Records that were `sent` before keep their numbers, which must be
   * consecutive, and their state.
   */
  add(
    records: RecordRanges,
    whenSettled: () => void,
    sent?: readonly SentRecord[],
  ): QueuedBatch {
    const first = sent?.[0]?.number ?? this.#next;
    const batch = new QueuedBatch(records, first, whenSettled);
    if (sent) this.#resume(batch, sent);
    else this.#next += records.count;
    if (batch.open > 0) this.#batches.push(batch);
    else whenSettled();
    return batch;
  }

  /** Removes a batch whose result is no longer needed. Returns its records that were sent, by position. */
  remove(batch: QueuedBatch): ReadonlyMap<number, SentRecord> {
    const sent = new Map<number, SentRecord>();
    for (let i = 0; i < batch.records.count; i++) {
      const holder = batch.holders[i]!;
      if (holder === 0) continue;
      const moved = batch.moved.get(i);
      const [elsewhere] = moved ? this.remove(moved).values() : [];
      if (elsewhere) {
        sent.set(i, elsewhere);
        continue;
      }
      const isHeld = batch.places[i] === Place.Sent;
      if (isHeld) this.#release(holder);
      const isSettled = batch.places[i] === Place.Settled;
      const place = isHeld ? "held" : isSettled ? "settled" : "free";
      sent.set(i, { number: batch.first + i, holder, place });
    }
    this.#batches = this.#batches.filter((each) => each !== batch);
    return sent;
  }

  /**
   * Sends a consumer the oldest waiting records, by adding them to `join`. Consumers are numbered from 1. Returns the
   * number of records, at least one if any record waits.
   */
  take(
    consumer: number,
    bounds: TakeBounds,
    join: RecordJoin,
    renumbering?: Renumbering,
  ): number {
    let count = 0;
    let bytes = 0;
    let highest = -1;
    // The loop also visits batches that are added during the loop.
    taking: for (const batch of this.#batches) {
      if (batch.waiting === 0) continue;
      const { places, holders, records } = batch;
      for (let i = 0; i < places.length && batch.waiting > 0; i++) {
        if (places[i] !== Place.Waiting) continue;
        const number = batch.first + i;
        const holder = holders[i]!;
        if (holder > 0 && renumbering?.hasPassed(consumer, number, holder)) {
          this.#move(batch, i, renumbering);
          continue;
        }
        bytes += records.ends[i]! - records.starts[i]!;
        const full = count >= bounds.recordsMax ||
          count > 0 && bytes > bounds.bytesMax;
        if (full) break taking;
        places[i] = Place.Sent;
        holders[i] = consumer;
        batch.waiting--;
        join.add(records, i);
        count++;
        highest = Math.max(highest, number);
      }
    }
    renumbering?.sent(consumer, highest);
    return this.#took(consumer, count);
  }

  /** Settles a record. Returns false if it was not sent or is settled already. */
  settle(number: number): boolean {
    const batch = this.#batchOf(number);
    if (batch === undefined) return false;
    const i = number - batch.first;
    const place = batch.places[i]!;
    // A late ack can settle a record that is about to be sent again.
    const isOver = place === Place.Settled || place === Place.Renumbered;
    if (isOver || batch.holders[i] === 0) return false;
    if (place === Place.Sent) this.#release(batch.holders[i]!);
    if (place === Place.Waiting) batch.waiting--;
    batch.places[i] = Place.Settled;
    this.#settledOne(batch);
    return true;
  }

  /** Rejects a record. It waits for `sendAgain`. Returns false if no consumer has it. */
  reject(number: number): boolean {
    const batch = this.#batchOf(number);
    const i = number - (batch?.first ?? 0);
    if (batch?.places[i] !== Place.Sent) return false;
    batch.places[i] = Place.Rejected;
    this.#release(batch.holders[i]!);
    return true;
  }

  /** Sends rejected records again. */
  sendAgain(): void {
    this.#replace((place) => place === Place.Rejected);
  }

  /** Requeues the records of a consumer that has left. */
  leave(consumer: number): void {
    this.#replace((place, holder) =>
      place === Place.Sent && holder === consumer
    );
    if (consumer < this.#held.length) this.#held[consumer] = 0;
  }

  /** Gives a waiting record the next number. */
  #move(batch: QueuedBatch, i: number, renumbering: Renumbering): void {
    const record = renumbering.renumbered(batch.records, i, this.#next);
    batch.places[i] = Place.Renumbered;
    batch.waiting--;
    batch.moved.set(i, this.add(record, () => this.#settledOne(batch)));
  }

  #settledOne(batch: QueuedBatch): void {
    if (--batch.open > 0) return;
    this.#batches = this.#batches.filter((each) => each !== batch);
    batch.whenSettled();
  }

  #replace(isMeant: (place: number, holder: number) => boolean): void {
    for (const batch of this.#batches) {
      const { places, holders } = batch;
      for (let i = 0; i < places.length; i++) {
        if (!isMeant(places[i]!, holders[i]!)) continue;
        places[i] = Place.Waiting;
        batch.waiting++;
      }
    }
  }

  #resume(batch: QueuedBatch, sent: readonly SentRecord[]): void {
    for (const [i, { holder, place }] of sent.entries()) {
      batch.holders[i] = holder;
      if (place === "free") continue;
      batch.waiting--;
      if (place === "held") {
        batch.places[i] = Place.Sent;
        this.#took(holder, 1);
      } else {
        batch.places[i] = Place.Settled;
        batch.open--;
      }
    }
  }

  #took(consumer: number, count: number): number {
    while (consumer >= this.#held.length) {
      this.#held = grown(this.#held, this.#held.length * 2);
    }
    this.#held[consumer]! += count;
    return count;
  }

  #release(consumer: number): void {
    this.#held[consumer]!--;
  }

  #batchOf(number: number): QueuedBatch | undefined {
    return this.#batches.find(({ first, records }) =>
      number >= first && number < first + records.count
    );
  }
}
