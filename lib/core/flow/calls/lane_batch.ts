// Pure: no I/O, no clock, no randomness.
/**
 * The records that a lane processes at one time, stored in columns. A position is the place of a record in the batch.
 * Each call is for some of the positions, and failed records are sent again.
 *
 * Outputs are forwarded in the order of the positions, whatever the order of the answers. So no record overtakes one
 * that is sent again.
 */
import { grown, type RecordIds } from "../../../../proto/record_ids.ts";
import type { RecordJoin } from "../../../../proto/record_join.ts";
import type { RecordView } from "../../../../proto/record_view.ts";
import type { DroppedChanges } from "./dropped_changes.ts";
import type { Failure } from "../failure.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import { RecordState } from "../../../../proto/messages/trace.ts";
import type { Sighting } from "../traces/sighting.ts";

/** Records of a lane for which memory is kept after a small batch. */
export const laneRecordsKept = 4_096;

export enum RecordStatus {
  /** Without an answer. */
  Open = 0,
  /** Finished by the stage. */
  Done = 1,
  /** Failed, but another attempt may pass. */
  Failed = 2,
  /** Failed, and another attempt would fail too. */
  FailedForGood = 3,
  /** Not tried by the service. */
  NotTried = 4,
  /** Sent again, because the answer does not show what became of it. That counts no attempt. */
  Unclear = 5,
}

const none = new Uint32Array(0);

export class LaneBatch {
  count = 0;
  /** When its first record was queued, and when that queue was last worked off. */
  sinceMs = 0;
  filledMs = 0;
  /** The buffers of the records. */
  readonly buffers: RecordBuffer[] = [];
  bufferOf: Uint32Array = none;
  indexes: Uint32Array = none;
  slots: Uint32Array = none;
  attempts: Uint16Array = new Uint16Array(0);
  statuses: Uint8Array = new Uint8Array(0);
  /** The last failure of each record, by position. */
  readonly failures: Map<number, Failure> = new Map();
  /** Number of records that failed or were not tried in the latest answer. */
  refused = 0;
  /** True once a record was unclear. Records with equal ids then go in separate calls. */
  wasUnclear = false;
  /** As in `firstMarked`. 0 until the records are first written to a buffer. */
  ownMark = 0;
  /** Set once a transform before a mirror has dropped a record. */
  dropped: DroppedChanges | undefined;
  /** Time of each record's first failure, by position, in ms since the epoch. */
  readonly firstFailureMs: Map<number, number> = new Map();
  /** Buffers of outputs. A buffer is released when all its records are forwarded. */
  readonly #outputs: (RecordBuffer | undefined)[] = [];
  /** Number of records in each buffer of outputs that are not forwarded. */
  readonly #unforwarded: number[] = [];
  /** The buffer of each record's outputs, by position, counted from 1. 0 if there are none. */
  #outputsOf: Uint32Array = none;
  #starts: Uint32Array = none;
  #ends: Uint32Array = none;
  /** The first position that is not forwarded. */
  #next = 0;
  /** True if each record has exactly one output, at the same place in the only buffer. */
  #isOneForEach = false;

  /** Adds part of `records`, which belong to the latest buffer. */
  addRange(records: Records, from: number, to: number): void {
    const first = this.count;
    const count = first + to - from;
    if (count > this.slots.length) this.#grow(count);
    const number = this.buffers.length - 1;
    const { slots: bufferSlots } = this.buffers[number]!;
    const { indexes, slots } = this;
    this.bufferOf.fill(number, first, count);
    this.attempts.fill(0, first, count);
    this.statuses.fill(RecordStatus.Open, first, count);
    if (records === "all") {
      indexes.set(firstPositions(to).subarray(from), first);
      slots.set(bufferSlots.subarray(from, to), first);
    } else {
      for (let position = first, n = from; n < to; position++, n++) {
        indexes[position] = records[n]!;
        slots[position] = bufferSlots[records[n]!]!;
      }
    }
    this.count = count;
  }

  /** Adds a buffer. It is kept until the batch is cleared. */
  addBuffer(buffer: RecordBuffer): void {
    if (this.buffers[this.buffers.length - 1] === buffer) return;
    buffer.retain();
    this.buffers.push(buffer);
  }

  /** The lineage of all records. Undefined if they differ. */
  get sharedLineage(): number | undefined {
    const first = this.buffers[0]?.lineage;
    if (typeof first !== "number") return undefined;
    return this.buffers.every(({ lineage }) => lineage === first)
      ? first
      : undefined;
  }

  buffer(position: number): RecordBuffer {
    return this.buffers[this.bufferOf[position]!]!;
  }

  bytesAt(position: number): number {
    const { starts, ends } = this.buffer(position).view;
    return ends[this.indexes[position]!]! - starts[this.indexes[position]!]!;
  }

  /** The buffer and the index of each record from this position on that the stage has not finished. */
  *unfinished(from = 0): Iterable<readonly [RecordBuffer, number]> {
    for (let position = from; position < this.count; position++) {
      if (this.statuses[position] === RecordStatus.Done) continue;
      yield [this.buffer(position), this.indexes[position]!];
    }
  }

  /** The records that the stage has not finished, or whose outputs wait behind such a record. */
  *unforwarded(): Iterable<readonly [RecordBuffer, number]> {
    for (let position = this.#next; position < this.count; position++) {
      const isOpen = this.statuses[position] === RecordStatus.Open;
      if (isOpen || this.#isOneForEach || this.#outputsOf[position]) {
        yield [this.buffer(position), this.indexes[position]!];
      }
    }
  }

  /** Visits the records whose outputs are in the buffer that is added next. */
  eachOfNextOutputs(
    visit: (position: number, start: number, end: number) => void,
  ): void {
    for (let at = 0; at < this.count; at++) {
      if (this.#isOneForEach) visit(at, at, at + 1);
      else if (this.#outputsOf[at] === this.#outputs.length + 1) {
        visit(at, this.#starts[at]!, this.#ends[at]!);
      }
    }
  }

  /** The bytes of the outputs that are not forwarded. */
  get outputBytes(): number {
    let bytes = 0;
    for (const buffer of this.#outputs) bytes += buffer?.view.bytes.length ?? 0;
    return bytes;
  }

  /** The ids of the buffer of a position. The record's id is at `indexes[position]`. */
  idsOf(position: number): RecordIds {
    return this.buffer(position).view.ids;
  }

  /** Records with the same hash keep their order. */
  orderHash(position: number): number {
    return this.buffer(position).orderHash(this.indexes[position]!);
  }

  slotsOf(positions: Uint32Array): Uint32Array {
    const { count, slots } = this;
    return positions.length === count
      ? slots.subarray(0, count)
      : positions.map((position) => slots[position]!);
  }

  /** Joins the records in these positions. Clears `join` first, as a failed request may have left records in it. */
  joinTo(join: RecordJoin, positions: Uint32Array): void {
    join.clear();
    this.eachRange(
      positions,
      (view, from, to) => join.addRange(view, from, to),
    );
  }

  /** True if a record may have no idempotency key. */
  get lacksKeys(): boolean {
    return this.buffers.some(({ view }) => !view.hasAllKeys);
  }

  /** Visits the records in these positions. Neighbours in a buffer come together. */
  eachRange(
    positions: Uint32Array,
    visit: (view: RecordView, from: number, to: number) => unknown,
  ): void {
    const { bufferOf, indexes } = this;
    const count = positions.length;
    for (let n = 0; n < count;) {
      const number = bufferOf[positions[n]!]!;
      const from = indexes[positions[n]!]!;
      let to = from + 1;
      for (n++; n < count; n++, to++) {
        const position = positions[n]!;
        if (bufferOf[position] !== number || indexes[position] !== to) break;
      }
      visit(this.buffers[number]!.view, from, to);
    }
  }

  setAll(positions: Uint32Array, status: RecordStatus): void {
    const { statuses, count } = this;
    if (positions.length === count) return void statuses.fill(status, 0, count);
    for (let n = 0; n < positions.length; n++) {
      statuses[positions[n]!] = status;
    }
  }

  /** The positions that have this status. */
  positionsWith(positions: Uint32Array, status: RecordStatus): Uint32Array {
    return positions.filter((position) => this.statuses[position] === status);
  }

  /** The largest number of failed attempts among these positions. */
  attemptsOf(positions: Iterable<number>): number {
    let most = 0;
    for (const position of positions) {
      most = Math.max(most, this.attempts[position]!);
    }
    return most;
  }

  /** The history of a record, for its dead letter. */
  triesOf(
    position: number,
  ): { attempts: number; firstFailureMs: number | undefined } {
    return {
      attempts: this.attempts[position]!,
      firstFailureMs: this.firstFailureMs.get(position),
    };
  }

  fail(position: number, status: RecordStatus, failure: Failure): void {
    this.statuses[position] = status;
    this.failures.set(position, failure);
    this.refused++;
  }

  /** Fails the records that have no answer. */
  failOpen(positions: Uint32Array, failure: Failure): void {
    for (let n = 0; n < positions.length; n++) {
      const position = positions[n]!;
      if (this.statuses[position] !== RecordStatus.Open) continue;
      this.fail(position, RecordStatus.Failed, failure);
    }
  }

  /** Notes that the service did not try a record. */
  markNotTried(position: number): void {
    this.statuses[position] = RecordStatus.NotTried;
    this.refused++;
  }

  markUnclear(position: number): void {
    this.statuses[position] = RecordStatus.Unclear;
    this.wasUnclear = true;
    this.refused++;
  }

  /** Notes that each record has exactly one output. Their buffer is added next. */
  setOneOutputEach(): void {
    this.statuses.fill(RecordStatus.Done, 0, this.count);
    this.#isOneForEach = true;
  }

  /** Notes the outputs of a record, from `start` to before `end`. Their buffer is added next. */
  setOutputs(position: number, start: number, end: number): void {
    this.statuses[position] = RecordStatus.Done;
    if (start === end) return;
    if (this.#outputsOf.length < this.count) this.#growOutputs();
    const number = this.#outputs.length;
    this.#outputsOf[position] = number + 1;
    this.#starts[position] = start;
    this.#ends[position] = end;
    this.#unforwarded[number] = (this.#unforwarded[number] ?? 0) + end - start;
  }

  /** Adds a buffer of outputs. The batch releases it, at once if no record uses it. */
  addOutputs(outputs: RecordBuffer): void {
    const number = this.#outputs.length;
    this.#unforwarded[number] ??= 0;
    const isUsed = this.#isOneForEach || this.#unforwarded[number]! > 0;
    if (isUsed) this.#outputs.push(outputs);
    else outputs.release();
  }

  /** Forwards the outputs of finished records before the position `end`, in order. */
  forwardFinished(
    forward: (buffer: RecordBuffer, records: Records) => void,
    end: number = this.count,
  ): void {
    if (this.#outputs.length === 0) return;
    if (this.#isOneForEach && end < this.count) {
      const outputs = this.#outputs.pop()!;
      this.#isOneForEach = false;
      for (let at = 0; at < this.count; at++) this.setOutputs(at, at, at + 1);
      this.addOutputs(outputs);
    }
    if (this.#isOneForEach) {
      this.#isOneForEach = false;
      this.#next = this.count;
      forward(this.#outputs.at(-1)!, "all");
      return;
    }
    const { statuses } = this;
    while (
      this.#next < end && statuses[this.#next] === RecordStatus.Done
    ) {
      if (this.#outputsOf[this.#next]) this.#forwardRun(forward, end);
      else this.#next++;
    }
  }

  /** The number of finished records whose outputs wait for an earlier record. */
  get heldForOrder(): number {
    if (this.#isOneForEach) return this.count - this.#next;
    let held = 0;
    for (let position = this.#next; position < this.count; position++) {
      const isDone = this.statuses[position] === RecordStatus.Done;
      if (isDone && this.#outputsOf[position]) held++;
    }
    return held;
  }

  /** Finds the records in these slots. Unfinished ones get `state`. */
  *find(slots: ReadonlySet<number>, state: RecordState): Iterable<Sighting> {
    for (let position = this.#next; position < this.count; position++) {
      const slot = this.slots[position]!;
      const isDone = this.statuses[position] === RecordStatus.Done;
      if (!slots.has(slot) || isDone && !this.#outputsOf[position]) continue;
      yield {
        slot,
        state: isDone ? RecordState.Waiting : state,
        sinceMs: this.buffer(position).queuedMs,
        attempts: this.attempts[position]!,
        failure: isDone ? undefined : this.failures.get(position),
        read: isDone
          ? undefined
          : () => this.buffer(position).view.record(this.indexes[position]!),
      };
    }
  }

  /** Removes all records that are not forwarded. Calls `each` with the slot of each branch. */
  takeUnfinished(each: (slot: number) => void): void {
    for (let position = this.#next; position < this.count; position++) {
      const outputs = this.#outputs[this.#outputsOf[position]! - 1];
      const isOpen = this.statuses[position] === RecordStatus.Open;
      if (isOpen || this.#isOneForEach) each(this.slots[position]!);
      else if (outputs !== undefined) {
        const end = this.#ends[position]!;
        for (let i = this.#starts[position]!; i < end; i++) {
          each(outputs.slots[i]!);
        }
      }
    }
    this.clear();
  }

  /** Removes all records and releases their buffers. */
  clear(): void {
    // A large batch is mostly followed by another. The small one at the end of a burst frees the columns.
    const keptMax = Math.max(laneRecordsKept, 4 * this.count);
    // An array that is cut to no length loses its memory, and `clear` gives a map a new one.
    while (this.buffers.length > 0) this.buffers.pop()!.release();
    if (this.#outputs.length > 0) this.#clearOutputs();
    this.#next = this.count = this.ownMark = 0;
    if (this.failures.size > 0) this.failures.clear();
    this.refused = 0;
    this.wasUnclear = false;
    this.dropped = undefined;
    if (this.firstFailureMs.size > 0) this.firstFailureMs.clear();
    if (this.slots.length <= keptMax) return;
    this.bufferOf = this.indexes = this.slots = none;
    this.#outputsOf = this.#starts = this.#ends = none;
    this.attempts = new Uint16Array(0);
    this.statuses = new Uint8Array(0);
  }

  /** Forwards consecutive outputs of one buffer. */
  #forwardRun(
    forward: (buffer: RecordBuffer, records: Records) => void,
    before: number,
  ): void {
    const first = this.#next;
    const number = this.#outputsOf[first]!;
    let end = this.#starts[first]!;
    let records = 0;
    let inOrder = true;
    let position = first;
    for (; position < before; position++) {
      if (this.statuses[position] !== RecordStatus.Done) break;
      if (!this.#outputsOf[position]) continue;
      if (this.#outputsOf[position] !== number) break;
      inOrder &&= this.#starts[position] === end;
      end = this.#ends[position]!;
      records += end - this.#starts[position]!;
    }
    this.#next = position;
    const buffer = this.#outputs[number - 1]!;
    const isAll = inOrder && records === buffer.view.count;
    const left = this.#unforwarded[number - 1]! -= records;
    if (left === 0) this.#outputs[number - 1] = undefined;
    forward(buffer, isAll ? "all" : this.#outputIndexes(first, records));
    if (left === 0) buffer.release();
  }

  /** The indexes of the outputs from `first` to before `#next`. */
  #outputIndexes(first: number, records: number): Uint32Array {
    const indexes = new Uint32Array(records);
    let n = 0;
    for (let position = first; position < this.#next; position++) {
      if (!this.#outputsOf[position]) continue;
      const end = this.#ends[position]!;
      for (let i = this.#starts[position]!; i < end; i++) indexes[n++] = i;
    }
    return indexes;
  }

  #clearOutputs(): void {
    for (const buffer of this.#outputs) buffer?.release();
    this.#outputs.length = this.#unforwarded.length = 0;
    this.#isOneForEach = false;
    this.#outputsOf.fill(0);
  }

  #grow(count: number): void {
    const capacity = Math.max(64, count, this.slots.length * 2);
    this.bufferOf = grown(this.bufferOf, capacity);
    this.indexes = grown(this.indexes, capacity);
    this.slots = grown(this.slots, capacity);
    const attempts = new Uint16Array(capacity);
    attempts.set(this.attempts);
    this.attempts = attempts;
    const statuses = new Uint8Array(capacity);
    statuses.set(this.statuses);
    this.statuses = statuses;
  }

  #growOutputs(): void {
    const capacity = this.slots.length;
    this.#outputsOf = grown(this.#outputsOf, capacity);
    this.#starts = grown(this.#starts, capacity);
    this.#ends = grown(this.#ends, capacity);
  }
}

let counting: Uint32Array = none;

/** The positions from 0 to before `count`. The array is shared and must not be changed. */
export function firstPositions(count: number): Uint32Array {
  if (counting.length < count) {
    counting = Uint32Array.from(
      { length: Math.max(count, counting.length * 2) },
      (_, position) => position,
    );
  }
  return counting.subarray(0, count);
}
