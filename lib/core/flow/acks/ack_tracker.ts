// Pure: no I/O, no clock, no randomness.
/**
 * Tracks records until they are acknowledged. A record has one branch for each place where it, or an output made of
 * it, is in flight. When the last branch is settled, the record and all its copies are settled. Records are stored in
 * columns, so that a record needs no allocation. A slot is the index of a record.
 */
import { grown } from "../../../../proto/record_ids.ts";
import { slotsAtFirst } from "../../limits.ts";
import { invariant } from "../../../base/invariant.ts";
import type { CompiledStage } from "../../topology/types.ts";
import type { Budget, SourceAccount } from "./budget.ts";
import type { Fence } from "./fence.ts";
import {
  type BatchSender,
  type InboundBatch,
  Outcome,
} from "./inbound_batch.ts";
import { OpenBatches } from "./open_batches.ts";
import type { EntryOwner, PartitionWindow } from "./partition_window.ts";
import { ReceiptWriter } from "./receipt_writer.ts";
import { Receipts } from "./receipts.ts";
import { SettledElsewhere } from "./settled_elsewhere.ts";
import type { Branch } from "../dues/dues.ts";
import { Rejection } from "./rejection.ts";
import { WatchedRecords, type Watcher } from "./watched_records.ts";

/** The batch and place in which a record arrived. */
export interface Origin {
  readonly batch: InboundBatch;
  readonly place: number;
  readonly window: PartitionWindow | undefined;
}

/** The marks of a record. A marked record takes the slow path when it ends. */
const removedMark = 1;
const watchedMark = 2;
/** A copy with a number of its own, and so with an entry in a window. */
const retryMark = 4;

const noFences: readonly Fence[] = [];

/** Slot 0 is never used. */
export class AckTracker implements EntryOwner {
  /** Partitions whose offset increased since the last commit. */
  readonly raised: PartitionWindow[] = [];
  /** Number of records that were settled. */
  settled = 0;
  readonly elsewhere: SettledElsewhere = new SettledElsewhere(this);
  readonly watched: WatchedRecords = new WatchedRecords();
  readonly receipts: Receipts = new Receipts();
  readonly receiptWriter: ReceiptWriter = new ReceiptWriter(this);
  readonly batches: OpenBatches = new OpenBatches(this.receipts);
  readonly #budget: Budget;
  #branches: Uint32Array = new Uint32Array(slotsAtFirst);
  #batchOf: Uint32Array = new Uint32Array(slotsAtFirst);
  #placeOf: Uint32Array = new Uint32Array(slotsAtFirst);
  #entryOf: Uint32Array = new Uint32Array(slotsAtFirst);
  /** For each slot, the next copy of the same record. */
  #copyOf: Uint32Array = new Uint32Array(slotsAtFirst);
  #marks: Uint8Array = new Uint8Array(slotsAtFirst);
  readonly #windowOf: (PartitionWindow | undefined)[] = [undefined];
  /** Free slots, up to `#freeCount`. The last one is used next. */
  #free: Uint32Array = new Uint32Array(slotsAtFirst);
  #freeCount = 0;
  readonly #batches: OpenBatches["byNumber"] = this.batches.byNumber;

  constructor(budget: Budget) {
    this.#budget = budget;
    this.#addFree(1);
  }

  /** Number of records in flight, including copies. */
  get open(): number {
    return this.#branches.length - 1 - this.#freeCount;
  }

  get slotsEnd(): number {
    return this.#windowOf.length;
  }

  /** The slot that `take` or `join` uses next. */
  get nextSlot(): number {
    return this.#free[this.#freeCount - 1]!;
  }

  /**
   * Adds a record of `batch` with this number of branches. Returns its slot. `window` has just admitted the record.
   * It is undefined if the record did not come from a source.
   */
  take(
    batch: InboundBatch,
    place: number,
    window: PartitionWindow | undefined,
    branches: number,
  ): number {
    const slot = this.#allocate(batch, place, window);
    this.#branches[slot] = branches;
    if (window !== undefined) this.#entryOf[slot] = window.entry;
    return slot;
  }

  /** Where a record arrived. The window is undefined if the record did not come from a source. */
  originOf(slot: number): Origin {
    return {
      batch: this.#batches[this.#batchOf[slot]!]!,
      place: this.#placeOf[slot]!,
      window: this.#windowOf[slot],
    };
  }

  /** As `InboundBatch.checksumAt`. */
  checksumOf(slot: number): number {
    return this.#batches[this.#batchOf[slot]!]!.checksumAt(
      this.#placeOf[slot]!,
    );
  }

  /** The account for all that stages make of a record in flight. */
  accountOf(slot: number): SourceAccount {
    return this.#windowOf[slot]?.account ??
      this.#batches[this.#batchOf[slot]!]!.account!;
  }

  /** Undefined for a replayed dead letter. */
  windowOf(slot: number): PartitionWindow | undefined {
    return this.#windowOf[slot];
  }

  batchOf(slot: number): InboundBatch {
    return this.#batches[this.#batchOf[slot]!]!;
  }

  placeOf(slot: number): number {
    return this.#placeOf[slot]!;
  }

  rewoundOf(slot: number): InboundBatch["rewound"] {
    return this.#batches[this.#batchOf[slot]!]!.rewound;
  }

  senderOf(slot: number): BatchSender {
    return this.#batches[this.#batchOf[slot]!]!.sender;
  }

  /** Adds a copy of the record in the slot `first`. */
  join(first: number, batch: InboundBatch, place: number): void {
    const slot = this.#allocate(batch, place, this.#windowOf[first]);
    this.#copyOf[slot] = this.#copyOf[first]!;
    this.#copyOf[first] = slot;
  }

  /** As `join`, for a retry under another number. `window` has just admitted it. */
  joinRetry(
    first: number,
    batch: InboundBatch,
    place: number,
    window: PartitionWindow,
  ): void {
    const slot = this.nextSlot;
    this.join(first, batch, place);
    this.#windowOf[slot] = window;
    this.#entryOf[slot] = window.entry;
    this.#marks[slot] = retryMark;
  }

  /** Sets the outcome of a record that has no slot. */
  answer(
    batch: InboundBatch,
    place: number,
    outcome: Outcome,
    reason: Rejection = Rejection.None,
  ): void {
    batch.answer(place, outcome, reason);
    this.batches.queueAcks(batch);
  }

  addBranches(slot: number, branches: number): void {
    this.#branches[slot]! += branches;
  }

  isInFlight(slot: number): boolean {
    return this.#branches[slot]! > 0;
  }

  hasOneBranch(slot: number): boolean {
    return this.#branches[slot] === 1;
  }

  branchesOf(slot: number): number {
    return this.#branches[slot]!;
  }

  isWithdrawn(slot: number): boolean {
    return (this.#marks[slot]! & removedMark) !== 0;
  }

  /** Notes that a branch ends before its stage is done with it. Returns false unless the record is withdrawn. */
  leave(slot: number, branch: Branch): boolean {
    const isWithdrawn = this.isWithdrawn(slot);
    if (isWithdrawn) this.batchOf(slot).leave(this.#placeOf[slot]!, branch);
    return isWithdrawn;
  }

  /** Tells `watcher` the outcome of a record. */
  watch(slot: number, watcher: Watcher): void {
    this.#marks[slot]! |= watchedMark;
    this.watched.add(slot, watcher);
  }

  /** One branch of a record waits at each of these dedupe stages. Tells its watchers if it has no other branch. */
  waitsAt(slot: number, stages: readonly CompiledStage[]): void {
    if (this.#branches[slot] !== stages.length) return;
    this.watched.waitsAt(slot, stages, !(this.#marks[slot]! & removedMark));
  }

  /** Settles one branch of a record. */
  settle(slot: number): void {
    const left = --this.#branches[slot]!;
    if (left === 0) this.#finish(slot);
    else if (left < 0) invariant(false, `record ${slot} is settled twice`);
  }

  /** Settles one branch of each record. Each offset is raised once, not for every record. */
  settleAll(slots: Uint32Array): void {
    const due: PartitionWindow[] = [];
    for (let n = 0; n < slots.length;) {
      const end = this.#finishRun(slots, n, due);
      if (end > n) n = end;
      else this.settle(slots[n++]!);
    }
    for (const window of due) if (window.advance()) this.raised.push(window);
  }

  /** Ends a branch without an outcome, as its pipeline is given up. The record is then rejected. */
  abandon(slot: number): void {
    this.#marks[slot]! |= removedMark;
    this.batchOf(slot).pipelines = undefined;
    this.settle(slot);
  }

  /** The fences of the records in these positions of `slots`. */
  fencesOf(slots: Uint32Array, positions: Uint32Array): readonly Fence[] {
    if (this.batches.fenced === 0) return noFences;
    const fences = new Set<Fence>();
    for (let n = 0, last = -1; n < positions.length; n++) {
      const number = this.#batchOf[slots[positions[n]!]!]!;
      if (number === last) continue;
      const { fence } = this.#batches[last = number]!.sender;
      if (fence) fences.add(fence);
    }
    return [...fences];
  }

  /** The slots of the records whose fence has closed. They are rejected when their last branch ends. */
  withdrawn(): ReadonlySet<number> {
    const isClosed = this.#batches.map((each) => each?.sender.fence?.isClosed);
    const slots = new Set<number>(), windows = new Set<PartitionWindow>();
    for (let slot = 1; slot < this.#branches.length; slot++) {
      if (this.#branches[slot] === 0 || !isClosed[this.#batchOf[slot]!]) {
        continue;
      }
      this.#marks[slot]! |= removedMark;
      slots.add(slot);
      const window = this.#windowOf[slot];
      if (window) windows.add(window);
    }
    // If the partition comes back, a settled record must follow the withdrawn ones again.
    for (const window of windows) window.resumeAt((window.offset ?? -1n) + 1n);
    return slots;
  }

  /** True if a source waits for the ack of the record or a copy of it. */
  isAwaited(slot: number): boolean {
    for (let next = slot; next !== 0; next = this.#copyOf[next]!) {
      if (!this.originOf(next).batch.sender.closed) return true;
    }
    return false;
  }

  /** Called by a window when the entry of a record has moved. */
  entryMoved(slot: number, entry: number): void {
    this.#entryOf[slot] = entry;
  }

  /** Sends all acks since the last call. */
  sendAcks(): void {
    this.watched.catchUp();
    this.batches.sendAcks();
  }

  #allocate(
    batch: InboundBatch,
    place: number,
    window: PartitionWindow | undefined,
  ): number {
    const slot = this.nextSlot;
    if (--this.#freeCount === 0) this.#grow();
    this.#batchOf[slot] = batch.number;
    this.#placeOf[slot] = place;
    this.#windowOf[slot] = window;
    return slot;
  }

  /**
   * A faster `#finish` for records from the index `from` on, while they have the same batch and
   * source, one branch, no copy and no mark. Returns the index of the first other record. Adds
   * the windows that must advance to `due`.
   */
  #finishRun(slots: Uint32Array, from: number, due: PartitionWindow[]): number {
    const first = slots[from]!;
    const account = this.#windowOf[first]?.account;
    if (account === undefined) return from;
    const number = this.#batchOf[first]!;
    const batch = this.#batches[number]!;
    const { retries } = batch;
    if (retries && batch.isLeft) return from;
    let n = from;
    for (; n < slots.length; n++) {
      const slot = slots[n]!;
      const window = this.#windowOf[slot];
      if (
        this.#branches[slot] !== 1 || this.#batchOf[slot] !== number ||
        window?.account !== account || this.#copyOf[slot] !== 0 ||
        this.#marks[slot] !== 0
      ) break;
      this.#branches[slot] = 0;
      retries?.ended(slot);
      if (window.markSettled(this.#entryOf[slot]!)) due.push(window);
      batch.answer(this.#placeOf[slot]!, Outcome.Accepted, Rejection.None);
      this.#release(slot);
    }
    this.settled += n - from;
    this.#budget.removeRecords(account, n - from);
    if (n > from) this.batches.queueAcks(batch);
    return n;
  }

  #release(slot: number): void {
    this.#windowOf[slot] = undefined;
    this.#free[this.#freeCount++] = slot;
  }

  #finish(slot: number): void {
    const marks = this.#marks[slot]!;
    const removed = (marks & removedMark) !== 0;
    if (removed) {
      const awaitedAt = [...this.watched.stagesAwaiting(slot)];
      this.batchOf(slot).endWithdrawal(this.#placeOf[slot]!, awaitedAt);
    }
    if (marks & watchedMark) this.watched.ended(slot, !removed);
    const window = this.#windowOf[slot];
    this.#endEntry(slot, removed);
    this.#endRetries(slot, removed);
    const outcome = removed ? Outcome.Rejected : Outcome.Accepted;
    const reason = removed ? Rejection.PipelineRemoved : Rejection.None;
    if (!removed) this.settled++;
    for (let next = slot; next !== 0;) {
      if (this.#marks[next] === retryMark) this.#endEntry(next, removed);
      const batch = this.#batches[this.#batchOf[next]!]!;
      batch.answer(this.#placeOf[next]!, outcome, reason);
      this.batches.queueAcks(batch);
      if (window !== undefined) this.#budget.removeRecords(window.account, 1);
      const copy = this.#copyOf[next]!;
      this.#copyOf[next] = 0;
      this.#release(next);
      next = copy;
    }
  }

  #endEntry(slot: number, removed: boolean): void {
    this.#marks[slot] = 0;
    const window = this.#windowOf[slot];
    if (window === undefined) return;
    const entry = this.#entryOf[slot]!;
    const raised = removed ? window.reject(entry) : window.settle(entry);
    if (raised) this.raised.push(window);
  }

  /** A copy shows that the earlier callers have given up, even if their connections are open. So the latest one decides. */
  #endRetries(slot: number, removed: boolean): void {
    this.#batches[this.#batchOf[slot]!]!.retries?.ended(slot);
    const at = this.#copyOf[slot] || slot;
    const { isLeft, retries } = this.#batches[this.#batchOf[at]!]!;
    if (isLeft && !removed) retries?.remember(this.#placeOf[at]!);
  }

  /** Frees all slots from `first` on. Lower slots are used first. */
  #addFree(first: number): void {
    for (let slot = this.#branches.length - 1; slot >= first; slot--) {
      this.#free[this.#freeCount++] = slot;
    }
  }

  /** Adds slots when the last free one is taken. */
  #grow(): void {
    const first = this.#branches.length;
    const capacity = first * 2;
    this.#branches = grown(this.#branches, capacity);
    this.#batchOf = grown(this.#batchOf, capacity);
    this.#placeOf = grown(this.#placeOf, capacity);
    this.#entryOf = grown(this.#entryOf, capacity);
    this.#copyOf = grown(this.#copyOf, capacity);
    this.#free = new Uint32Array(capacity);
    const marks = new Uint8Array(capacity);
    marks.set(this.#marks);
    this.#marks = marks;
    this.#addFree(first);
    invariant(capacity < 2 ** 31, "too many records are in flight");
  }
}
