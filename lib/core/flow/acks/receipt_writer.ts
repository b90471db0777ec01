// Pure: no I/O, no clock, no randomness.
/** Writes the receipts of records in flight, which stages know only by their slots. */
import type { RecordBuffer } from "../record_buffer.ts";
import type { InboundBatch } from "./inbound_batch.ts";
import {
  type Giver,
  markOf,
  type Receipts,
  type WriteReceipt,
} from "./receipts.ts";

/** The parts of `AckTracker` that the writer uses. */
interface Tracker {
  readonly receipts: Receipts;
  batchOf(slot: number): InboundBatch;
  placeOf(slot: number): number;
  branchesOf(slot: number): number;
  isWithdrawn(slot: number): boolean;
}

/** The records of a sink's call, by position. */
interface WrittenBatch {
  readonly slots: Uint32Array;
  readonly indexes: Uint32Array;
  buffer(position: number): RecordBuffer;
}

export class ReceiptWriter {
  readonly #tracker: Tracker;

  constructor(tracker: Tracker) {
    this.#tracker = tracker;
  }

  /** Notes that a sink has confirmed the records in these positions. Call this before they are settled. */
  confirm(giver: Giver, records: WrittenBatch, positions: Uint32Array): void {
    const tracker = this.#tracker, { slots, indexes } = records;
    let write: WriteReceipt | undefined, last: InboundBatch | undefined;
    for (let n = 0, end = 1; n < positions.length; n = end++) {
      const slot = slots[positions[n]!]!, branches = tracker.branchesOf(slot);
      while (
        end - n < branches && end < positions.length &&
        slots[positions[end]!] === slot
      ) end++;
      // A withdrawn record gets no ack, so only a receipt tells of its last branches.
      if (end - n === branches && !tracker.isWithdrawn(slot)) continue;
      if (tracker.batchOf(slot) !== last) {
        last = tracker.batchOf(slot);
        write = tracker.receipts.writerOf(last, giver);
      }
      for (let at = n; at < end; at++) {
        const position = positions[at]!;
        const mark = markOf(records.buffer(position), indexes[position]!);
        write!(tracker.placeOf(slot), mark);
      }
    }
  }

  /** Gives the records in these slots a receipt with this mark. */
  note(giver: Giver, slots: Iterable<number>, mark: number): void {
    const tracker = this.#tracker;
    let write: WriteReceipt | undefined, last: InboundBatch | undefined;
    for (const slot of slots) {
      if (tracker.batchOf(slot) !== last) {
        last = tracker.batchOf(slot);
        write = tracker.receipts.writerOf(last, giver);
      }
      write!(tracker.placeOf(slot), mark);
    }
  }
}
