// Pure: no I/O, no clock, no randomness.
/**
 * The queue of a lane, first in, first out. A batch is due when enough records or bytes are queued, or when the first
 * record has waited long enough.
 */
import { batchRecordsWaiting } from "../../limits.ts";
import type { BatchSettings } from "../../topology/types.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { LaneBatch } from "../calls/lane_batch.ts";
import { RecordState } from "../../../../proto/messages/trace.ts";
import type { Sighting } from "../traces/sighting.ts";

/** A large batch with this share of its records or bytes continues a backlog. */
const fullBatchShare = 0.75;

interface Piece {
  readonly buffer: RecordBuffer;
  readonly records: Records;
  readonly sinceMs: number;
  /** The size of all records, including removed records. */
  readonly bytes: number;
  /** Number of records that were removed. */
  taken: number;
}

export class LaneQueue {
  readonly #bounds: BatchSettings;
  /** The queued records start at `#first`. */
  #pieces: Piece[] = [];
  #first = 0;
  #count = 0;
  #bytes = 0;
  /** So many of the first records no longer linger. */
  #hurried = 0;
  /** When the queue was last worked off. */
  filledMs = 0;
  /** The latest batch, if it was large and nearly full without a linger. */
  #fullBatch: LaneBatch | undefined;

  constructor(bounds: BatchSettings) {
    this.#bounds = bounds;
  }

  get count(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** True if a batch need not wait for more records. */
  get hasEnough(): boolean {
    const { recordsDue, bytesMax } = this.#bounds;
    return this.#count >= recordsDue || this.#bytes >= bytesMax;
  }

  /** When the first record was queued. Infinity if there is none. */
  get sinceMs(): number {
    return this.#pieces[this.#first]?.sinceMs ?? Infinity;
  }

  /** The queue must not be empty. */
  get first(): readonly [RecordBuffer, number] {
    const { buffer, records, taken } = this.#pieces[this.#first]!;
    return [buffer, records === "all" ? taken : records[taken]!];
  }

  /** Queues records. Their buffer is kept until all of them are removed. */
  add(buffer: RecordBuffer, records: Records, nowMs: number): void {
    const count = buffer.countOf(records);
    if (count === 0) return;
    buffer.retain();
    buffer.queuedMs ??= nowMs;
    this.#noteArrival(nowMs);
    const piece = pieceOf(buffer, records, nowMs);
    this.#pieces.push(piece);
    this.#count += count;
    this.#bytes += piece.bytes;
  }

  /** Queues records before all others. */
  putBack(buffer: RecordBuffer, records: Uint32Array, nowMs: number): void {
    buffer.retain();
    this.#noteArrival(nowMs);
    const piece = pieceOf(buffer, records, nowMs);
    this.#pieces.splice(this.#first, 0, piece);
    this.#count += records.length;
    this.#bytes += piece.bytes;
  }

  /** Time until a batch is due, in ms. 0 or less if it is due now, Infinity if the queue is empty. */
  dueInMs(nowMs: number, lingerMsMax = Infinity): number {
    if (this.#count === 0) return Infinity;
    if (this.hasEnough || this.#hurried > 0) return 0;
    const { lingerMs } = this.#bounds;
    return this.sinceMs + Math.min(lingerMs, lingerMsMax) - nowMs;
  }

  /** Makes the queued records due. Later ones linger again. */
  endLinger(): void {
    this.#hurried = this.#count;
  }

  has(slots: ReadonlySet<number>): boolean {
    const [found] = this.find(slots);
    return found !== undefined;
  }

  /** Moves a batch of one to `recordsMax` records into `batch`. */
  take(batch: LaneBatch, recordsMax: number): void {
    const { bytesMax } = this.#bounds;
    const countMax = Math.min(recordsMax, this.#bounds.recordsMax, this.#count);
    if (batch.count === 0) {
      batch.sinceMs = this.sinceMs;
      batch.filledMs = this.filledMs;
    }
    let count = 0;
    let bytes = 0;
    let full = countMax === 0;
    while (!full) {
      const piece = this.#pieces[this.#first]!;
      const { buffer, records, taken } = piece;
      const { starts, ends } = buffer.view;
      const last = buffer.countOf(records);
      const end = Math.min(last, taken + countMax - count);
      let to = taken;
      // Most pieces fit as a whole, and their size is known.
      if (end - taken === last && bytes + piece.bytes <= bytesMax) {
        to = last;
        bytes += piece.bytes;
      }
      for (; to < end; to++) {
        const index = records === "all" ? to : records[to]!;
        const length = ends[index]! - starts[index]!;
        if (bytes + length > bytesMax && count + to > taken) break;
        bytes += length;
      }
      if (to > taken) {
        batch.addBuffer(buffer);
        batch.addRange(records, taken, to);
      }
      count += to - taken;
      piece.taken = to;
      full = to < end || count === countMax;
      if (to === last) this.#shift();
    }
    this.#count -= count;
    this.#hurried = Math.max(0, this.#hurried - count);
    this.#bytes -= bytes;
    this.#fullBatch = this.#isFull(count, bytes) ? batch : undefined;
  }

  /** The queued records, in their order. */
  *unfinished(): Iterable<readonly [RecordBuffer, number]> {
    for (let at = this.#first; at < this.#pieces.length; at++) {
      const { buffer, records, taken } = this.#pieces[at]!;
      for (let n = taken; n < buffer.countOf(records); n++) {
        yield [buffer, records === "all" ? n : records[n]!];
      }
    }
  }

  /** Finds the records in these slots. The first records that were queued get `state`. */
  *find(
    slots: ReadonlySet<number>,
    state = RecordState.Queued,
  ): Iterable<Sighting> {
    for (const { buffer, records, taken } of this.#pieces.slice(this.#first)) {
      const slot = buffer.slotAmong(slots, records, taken);
      if (slot) {
        const read = () => buffer.recordIn(slot, records, taken);
        yield { slot, state, sinceMs: buffer.queuedMs, read };
      }
      state = RecordState.Queued;
    }
  }

  /** Removes the records in these slots. Returns the slot of each. */
  takeOut(slots: ReadonlySet<number>): readonly number[] {
    const taken: number[] = [];
    const left: Piece[] = [];
    const isTaken = (
      { slots: slotsOf }: RecordBuffer,
      index: number,
    ): boolean => slots.has(slotsOf[index]!);
    this.clear((buffer, records, sinceMs) => {
      for (const index of records) {
        if (isTaken(buffer, index)) taken.push(buffer.slots[index]!);
      }
      const others = records.filter((index) => !isTaken(buffer, index));
      if (others.length === 0) return;
      buffer.retain();
      left.push(pieceOf(buffer, others, sinceMs));
    });
    this.#pieces = left;
    this.#first = 0;
    for (const { records, bytes } of left) {
      this.#count += records.length;
      this.#bytes += bytes;
    }
    return taken;
  }

  /** Removes all records. Calls `each` for each part of a buffer. */
  clear(
    each: (buffer: RecordBuffer, records: Uint32Array, sinceMs: number) => void,
  ): void {
    for (; this.#first < this.#pieces.length; this.#shift()) {
      const { buffer, records, taken, sinceMs } = this.#pieces[this.#first]!;
      const all = records === "all"
        ? Uint32Array.from({ length: buffer.view.count }, (_, i) => i)
        : records;
      each(buffer, all.subarray(taken), sinceMs);
    }
    this.#count = this.#bytes = this.#hurried = 0;
  }

  /** A source has only two large batches in flight. So a slow database empties its queue with each call, and is still behind. */
  #noteArrival(nowMs: number): void {
    if (this.#count === 0 && !this.#fullBatch?.count) this.filledMs = nowMs;
  }

  #isFull(count: number, bytes: number): boolean {
    const { recordsMax, bytesMax, lingerMs } = this.#bounds;
    return recordsMax >= batchRecordsWaiting && lingerMs === 0 &&
      Math.max(count / recordsMax, bytes / bytesMax) >= fullBatchShare;
  }

  #shift(): void {
    this.#pieces[this.#first++]!.buffer.release();
    if (this.#first === this.#pieces.length) {
      this.#pieces = [];
      this.#first = 0;
    } else if (this.#first >= 32 && this.#first * 2 > this.#pieces.length) {
      this.#pieces = this.#pieces.slice(this.#first);
      this.#first = 0;
    }
  }
}

function pieceOf(
  buffer: RecordBuffer,
  records: Records,
  sinceMs: number,
): Piece {
  const bytes = bytesOf(buffer, records);
  return { buffer, records, sinceMs, bytes, taken: 0 };
}

function bytesOf({ view }: RecordBuffer, records: Records): number {
  const { starts, ends } = view;
  let bytes = 0;
  if (records === "all") {
    for (let i = 0, { count } = view; i < count; i++) {
      bytes += ends[i]! - starts[i]!;
    }
  } else {
    for (let n = 0; n < records.length; n++) {
      bytes += ends[records[n]!]! - starts[records[n]!]!;
    }
  }
  return bytes;
}

/** Distributes records over lanes, in their order, and calls `each` for every lane that gets some. */
export function byLane(
  buffer: RecordBuffer,
  records: Records,
  lanes: number,
  laneFor: (index: number) => number,
  each: (lane: number, records: Records) => void,
): void {
  const count = buffer.countOf(records);
  const laneOf = new Uint16Array(count);
  const counts = new Uint32Array(lanes);
  for (let n = 0; n < count; n++) {
    const lane = laneFor(records === "all" ? n : records[n]!);
    laneOf[n] = lane;
    counts[lane]!++;
  }
  // The outputs of one lane stay together if the next stage has as many lanes.
  if (count > 0 && counts[laneOf[0]!] === count) {
    return each(laneOf[0]!, records);
  }
  // Each lane gets a part of one array.
  const dealt = new Uint32Array(count);
  const next = new Uint32Array(lanes);
  for (let lane = 1; lane < lanes; lane++) {
    next[lane] = next[lane - 1]! + counts[lane - 1]!;
  }
  for (let n = 0; n < count; n++) {
    dealt[next[laneOf[n]!]!++] = records === "all" ? n : records[n]!;
  }
  for (let lane = 0; lane < lanes; lane++) {
    if (counts[lane] === 0) continue;
    each(lane, dealt.subarray(next[lane]! - counts[lane]!, next[lane]));
  }
}
