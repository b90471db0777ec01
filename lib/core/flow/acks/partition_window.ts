// Pure: no I/O, no clock, no randomness.
/**
 * Tracks the records of one partition. It detects duplicates, exactly for all uint64 numbers, and gives the offset to
 * commit. The offset stays below records in flight, and below refused records that can be sent again.
 *
 * Records usually arrive and settle in rising order, which takes only a few steps. Settled records behind a slow one
 * are merged into runs, so the window stays as small as the number of records in flight.
 */
import { invariant } from "../../../base/invariant.ts";
import { sequenceOf } from "../../../../proto/record_ids.ts";
import type { SourceAccount } from "./budget.ts";
import type { Producer } from "../flow_context.ts";
import type { PartitionPosition } from "../ports.ts";
import { RefusedRecords, type SequenceRange } from "./refused_records.ts";
import { SeenNumbers } from "./seen_numbers.ts";

/** Initial size of a window of records, and of the table of records in flight. */
const windowEntriesAtFirst = 16;
/** Size that an empty window of records keeps. A power of 2. */
const windowEntriesKept = 1_024;

/** A new record. It is in flight now. */
export const newRecord = 0;
export const settledRecord = -1;

// States of entries. Smaller values are slots of records in flight.
const settled = 0x7fff_ffff;
/** This entry and all numbers since the previous entry are settled, except refused ones. */
const settledRun = 0x7fff_fffe;
/** The record was rejected, as if it had never arrived. */
const rejected = 0x7fff_fffd;

/** Gets the new entry of a record in flight that has moved. */
export interface EntryOwner {
  entryMoved(slot: number, entry: number): void;
}

export class PartitionWindow {
  readonly account: SourceAccount;
  readonly partition: number;
  /** Increases when an operator resets the partition. */
  readonly epoch: number;
  /** The offset, as two 32-bit numbers. Valid if `begun` is true. */
  low = 0;
  high = 0;
  begun = false;
  /** True if the offset or the hold changed since the last commit. */
  raised = false;
  /** The producer of the partition, if it has a name. */
  producer: Producer | undefined;
  /** From this number on, all records come from `producer`. */
  ownFrom = 0n;
  /** True if a producer of fresh events has drawn the partition. Its offset is not committed. */
  isFresh = false;
  /** For fresh events: the latest work in the `RetryScope` of the partition, and the first number in it. */
  retryScope: { readonly id: number; readonly from: bigint } | undefined;
  /** True while a commit of the offset is in flight. */
  committing = false;
  /** The sequence number at which the source resumes. All earlier records are settled, for every producer. */
  resumesAt = 0n;
  /** The entry of the latest new record. */
  entry = 0;
  readonly seen: SeenNumbers = new SeenNumbers();
  readonly #owner: EntryOwner;
  // A ring of entries in rising order of their sequence numbers. Entries are counted from head to tail. The count can
  // be negative or modulo 2^32. Its lowest bits, under the mask, are the place in the ring.
  #lows: Uint32Array = new Uint32Array(windowEntriesAtFirst);
  #highs: Uint32Array = new Uint32Array(windowEntriesAtFirst);
  #states: Uint32Array = new Uint32Array(windowEntriesAtFirst);
  #mask = windowEntriesAtFirst - 1;
  #head = 0;
  #tail = 0;
  /** Undefined if there are no refused records. */
  refused: RefusedRecords | undefined;
  /** The highest known number at the last `giveUp`. */
  #givenUpAt = -1n;

  /** `committed` is the committed position, if there is one. */
  constructor(
    account: SourceAccount,
    partition: number,
    owner: EntryOwner,
    committed: PartitionPosition | undefined,
  ) {
    this.account = account;
    this.partition = partition;
    this.#owner = owner;
    this.epoch = committed?.epoch ?? 0;
    if (committed) this.follow(committed);
  }

  /** All records up to this one are settled. Undefined if there is no offset yet. */
  get offset(): bigint | undefined {
    return this.begun ? sequenceOf(this.low, this.high) : undefined;
  }

  /** Sequence numbers of the records in flight. */
  *inFlight(): Generator<bigint, void, void> {
    for (let entry = this.#head; entry < this.#tail; entry++) {
      const at = entry & this.#mask;
      if (this.#states[at]! >= rejected) continue;
      yield sequenceOf(this.#lows[at]!, this.#highs[at]!);
    }
  }

  /** True if nothing is in flight, and nothing is to be committed. */
  get isIdle(): boolean {
    return !this.raised && !this.committing && !!this.inFlight().next().done;
  }

  /** The range of refused records that hold the offset back. */
  get hold(): SequenceRange | undefined {
    return this.refused?.span;
  }

  /** Number of entries, which determines the memory of the window. */
  get entries(): number {
    return this.#tail - this.#head;
  }

  /** Adds a record, in `slot` if it is new. Returns `newRecord`, `settledRecord`, or the slot of its copy in flight. */
  admit(low: number, high: number, slot: number): number {
    this.seen.add(low, high);
    const tail = this.#tail;
    const last = tail - 1 & this.#mask;
    if (
      this.#isSettled(low, high) ||
      tail !== this.#head &&
        !(high > this.#highs[last]! ||
          high === this.#highs[last]! && low > this.#lows[last]!)
    ) return this.#admitEarlier(low, high, slot);
    this.refused?.take(sequenceOf(low, high));
    this.#reserve();
    this.#put(this.#tail++, low, high, slot);
    return newRecord;
  }

  /** Adds a new record although its number is settled. Result as for `admit`. */
  admitAgain(low: number, high: number, slot: number): number {
    this.seen.add(low, high);
    return this.#admitEarlier(low, high, slot, true);
  }

  /** Settles the record. Returns true if `raised` became true. */
  settle(entry: number): boolean {
    return this.markSettled(entry) && this.advance();
  }

  /** Settles the record without raising the offset. Returns true if `advance` must follow. */
  markSettled(entry: number): boolean {
    const at = entry & this.#mask;
    this.#states[at] = settled;
    return at === (this.#head & this.#mask) || this.refused !== undefined;
  }

  /** Rejects a record in flight. Returns true if `raised` became true. */
  reject(entry: number): boolean {
    const at = entry & this.#mask;
    const before = this.raised;
    this.#states[at] = rejected;
    this.#hold(this.#lows[at]!, this.#highs[at]!, true);
    this.advance();
    return this.raised && !before;
  }

  /** Refuses a record. `isOther` is true if a different record is in flight under its number. Result as for `reject`. */
  refuse(low: number, high: number, isOther = false): boolean {
    const before = this.raised;
    const entry = this.#find(low, high);
    const state = this.#stateOf(entry);
    const isKnown = state === settledRun ||
      state !== rejected && this.#isAt(entry, low, high);
    const isAgain = isKnown && this.refused?.close(sequenceOf(low, high));
    if (!isKnown || isOther || isAgain) this.#hold(low, high, isAgain);
    return this.raised && !before;
  }

  /** The slot of the record with this number. `settledRecord` if its entry is settled, and 0 if it has none. */
  slotOf(low: number, high: number): number {
    const entry = this.#find(low, high);
    const state = this.#stateOf(entry);
    const isAt = this.#isAt(entry, low, high);
    if (state === settledRun || isAt && state === settled) return settledRecord;
    return isAt && state < rejected ? state : 0;
  }

  /** Notes that the source will not send these records again. Returns true if `raised` became true. */
  giveUp(records: SequenceRange): boolean {
    const before = this.raised;
    this.#givenUpAt = this.last;
    this.refused?.giveUp(records);
    this.raised ||= this.refused !== undefined;
    this.advance();
    return this.raised && !before;
  }

  /** Notes where the source resumes. From this number on, it may use the numbers of settled records for new ones. */
  resumeAt(next: bigint): void {
    this.resumesAt = next;
    if (this.last < next) return;
    this.refused ??= new RefusedRecords();
    this.refused.reopen({ first: next, last: this.last });
  }

  /** Applies the commit of another router, except for holds on records that arrived here. Result as for `reject`. */
  follow({ offset, hold }: PartitionPosition): boolean {
    const before = this.raised;
    if (offset !== undefined && this.#reachNumber(offset)) {
      if (offset >= this.ownFrom) this.ownFrom = offset + 1n;
      this.refused?.drop({ first: 0n, last: offset });
      this.advance();
    }
    if (hold && hold.last > this.last) {
      this.refused ??= new RefusedRecords();
      this.refused.append(hold, this.last);
      // The commit in flight does not contain the hold yet.
      this.raised ||= this.committing;
    }
    return this.raised && !before;
  }

  /** The highest sequence number that is known, or -1. */
  get last(): bigint {
    const refused = this.refused?.span?.last ?? -1n;
    return [this.lastTaken, refused, this.#givenUpAt].reduce((a, b) =>
      a > b ? a : b
    );
  }

  /** The highest number of a record that was accepted, or -1. */
  get lastTaken(): bigint {
    const last = this.#tail - 1 & this.#mask;
    const low = this.#lows[last]!, high = this.#highs[last]!;
    return this.#head === this.#tail || this.#isSettled(low, high)
      ? this.offset ?? -1n
      : sequenceOf(low, high);
  }

  #hold(low: number, high: number, wasTaken = false): void {
    if (this.#isSettled(low, high)) return;
    const sequence = sequenceOf(low, high);
    this.refused ??= new RefusedRecords();
    if (this.refused.add(sequence, wasTaken)) this.raised = true;
  }

  #isSettled(low: number, high: number): boolean {
    return this.begun &&
      (high < this.high || high === this.high && low <= this.low);
  }

  #admitEarlier(
    low: number,
    high: number,
    slot: number,
    isNew = false,
  ): number {
    this.#reserve();
    const entry = this.#find(low, high);
    const found = entry !== this.#tail && this.#isAt(entry, low, high);
    const state = this.#stateOf(entry);
    if (found && state < rejected) return state;
    const isInRun = state === settledRun;
    const isSettled = isInRun || found && state === settled ||
      this.#isSettled(low, high);
    const comesAgain = this.refused?.take(sequenceOf(low, high)) ?? false;
    if (isSettled && !comesAgain && !isNew) return settledRecord;
    if (entry === this.#tail) this.#put(this.#tail++, low, high, slot);
    else {
      const target = isInRun ? this.#cutRun(entry, low, high) : entry;
      if (found) this.#put(target, low, high, slot);
      else this.#insert(target, low, high, slot);
    }
    return newRecord;
  }

  /** Ends the run at `entry` before this record, which is inside it. Returns the entry with the rest of the run. */
  #cutRun(entry: number, low: number, high: number): number {
    if (low === 0 && high === 0) return entry;
    const beforeLow = low === 0 ? 0xffff_ffff : low - 1;
    const beforeHigh = low === 0 ? high - 1 : high;
    const isFirst = entry === this.#head
      ? this.#isSettled(beforeLow, beforeHigh)
      : this.#isAt(entry - 1, beforeLow, beforeHigh);
    if (isFirst) return entry;
    this.#insert(entry, beforeLow, beforeHigh, settledRun);
    return this.entry + 1;
  }

  /** The first entry with this number or a higher one, or the tail. */
  #find(low: number, high: number): number {
    let from = this.#head;
    let to = this.#tail;
    while (from < to) {
      const middle = Math.floor((from + to) / 2);
      const at = middle & this.#mask;
      if (
        this.#highs[at]! < high ||
        this.#highs[at] === high && this.#lows[at]! < low
      ) from = middle + 1;
      else to = middle;
    }
    return from;
  }

  #stateOf(entry: number): number {
    return entry === this.#tail ? rejected : this.#states[entry & this.#mask]!;
  }

  #isAt(entry: number, low: number, high: number): boolean {
    const at = entry & this.#mask;
    return this.#lows[at] === low && this.#highs[at] === high;
  }

  #put(entry: number, low: number, high: number, state: number): void {
    const at = entry & this.#mask;
    this.#lows[at] = low;
    this.#highs[at] = high;
    this.#states[at] = state;
    this.entry = entry;
  }

  /** Makes room for two entries. Called before an entry is searched, as merging would move it. */
  #reserve(): void {
    if (this.#tail - this.#head < this.#mask) return;
    // Merging may free enough entries.
    this.#compact();
    if (this.entries * 2 > this.#mask) this.#resize((this.#mask + 1) * 2);
  }

  /** Inserts an entry for a late record. Moves the smaller part of the other entries. */
  #insert(before: number, low: number, high: number, state: number): void {
    const isNearHead = before - this.#head < this.#tail - before;
    const entry = isNearHead ? before - 1 : before;
    if (isNearHead) {
      for (let to = --this.#head; to < entry; to++) this.#move(to + 1, to);
    } else {
      for (let to = this.#tail++; to > entry; to--) this.#move(to - 1, to);
    }
    this.#put(entry, low, high, state);
  }

  #move(from: number, to: number): void {
    const source = from & this.#mask;
    const target = to & this.#mask;
    const state = this.#states[source]!;
    this.#lows[target] = this.#lows[source]!;
    this.#highs[target] = this.#highs[source]!;
    this.#states[target] = state;
    if (state < rejected) this.#owner.entryMoved(state, to);
  }

  /** Removes settled entries from the head, and raises the offset up to the first refused record. Result as for `settle`. */
  advance(): boolean {
    const before = this.raised;
    if (this.refused?.isEmpty) this.refused = undefined;
    const held = this.refused?.span?.first;
    while (this.#head !== this.#tail) {
      const at = this.#head & this.#mask;
      const state = this.#states[at]!;
      if (state < rejected) break;
      if (state === rejected) {
        this.#head++;
        continue;
      }
      const low = this.#lows[at]!;
      const high = this.#highs[at]!;
      if (held !== undefined && sequenceOf(low, high) >= held) {
        // The part of the run below the refused record is settled.
        const isMoved = state === settledRun && held > 0n &&
          this.#reachNumber(held - 1n);
        if (isMoved) this.raised = true;
        break;
      }
      this.#head++;
      if (this.#reach(low, high)) this.raised = true;
    }
    if (this.#head === this.#tail) {
      this.#head = this.#tail = 0;
      // Frees the memory of a burst.
      if (this.#mask >= windowEntriesKept) this.#resize(windowEntriesKept);
    }
    return this.raised && !before;
  }

  #reachNumber(offset: bigint): boolean {
    return this.#reach(Number(offset & 0xffff_ffffn), Number(offset >> 32n));
  }

  /** Raises the offset. Returns false if it was higher already. */
  #reach(low: number, high: number): boolean {
    if (this.#isSettled(low, high)) return false;
    this.low = low;
    this.high = high;
    return this.begun = true;
  }

  /** Merges neighbouring settled entries. */
  #compact(): void {
    let to = this.#head;
    for (let from = this.#head; from < this.#tail; from++) {
      const at = from & this.#mask;
      const state = this.#states[at]!;
      if (state === rejected) continue;
      const last = to - 1 & this.#mask;
      if (
        to !== this.#head && state > rejected && this.#states[last]! > rejected
      ) {
        this.#lows[last] = this.#lows[at]!;
        this.#highs[last] = this.#highs[at]!;
        this.#states[last] = settledRun;
        continue;
      }
      if (to !== from) this.#move(from, to);
      to++;
    }
    this.#tail = to;
  }

  #resize(capacity: number): void {
    invariant(this.entries <= capacity, "a window exceeds its capacity");
    const resized = (column: Uint32Array): Uint32Array => {
      const room = new Uint32Array(capacity);
      for (let entry = this.#head; entry < this.#tail; entry++) {
        room[entry & capacity - 1] = column[entry & this.#mask]!;
      }
      return room;
    };
    this.#lows = resized(this.#lows);
    this.#highs = resized(this.#highs);
    this.#states = resized(this.#states);
    this.#mask = capacity - 1;
  }
}
