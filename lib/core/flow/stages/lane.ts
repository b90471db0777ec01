/**
 * A queue, and the batches that were taken from it. If it has several open batches, they work independently, and
 * their results wait here until all earlier ones have gone on:
 *
 *   A has 1-100, B has 101-200, and C has 201-300.
 *   B finishes, and waits. D takes 301-400 in its place.
 *   A finishes. The lane forwards 1-200.
 */
import type { SourceAccount } from "../acks/budget.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import { type BatchLane, BatchRun, type Callee } from "./batch_run.ts";
import { watchTaken } from "./fenced_call.ts";
import { LaneQueue } from "./lane_queue.ts";
import type { LaneStage } from "./lane_stage.ts";
import { invariant } from "../../../base/invariant.ts";

/** Batches of a lane that work or wait for earlier ones. With as many, the lane begins no further one. */
const windowBatchesMax = 4_096;

/** Records that a batch has taken at one time, up to the position `end`. The batch of a function can take more later. */
interface Part {
  readonly run: BatchRun;
  readonly end: number;
}

export class Lane implements BatchLane {
  readonly queue: LaneQueue;
  /** True for the lane of the records without a key, from which all calls of a stage take. */
  readonly isShared: boolean;
  /** The number of batches with unfinished records. */
  working = 0;
  /** True from the end of a batch until the lanes are next put in order. */
  hasJustFinished = false;
  readonly #stage: LaneStage;
  readonly #callee: Callee;
  readonly #forward: (buffer: RecordBuffer, records: Records) => void;
  /** In the order of the queue. */
  readonly #window: Part[] = [];
  /** The number of records in the window. */
  #records = 0;
  /** The bytes of the results of finished batches. */
  #heldBytes = 0;
  /** A batch without records, whose arrays are used again. */
  #spare: BatchRun | undefined;
  #isForwarding = false;

  constructor(stage: LaneStage, callee: Callee, isShared = false) {
    const { run, settings: { index, batch } } = stage;
    this.#stage = stage;
    this.#callee = callee;
    this.#forward = (buffer, records) => run.forward(index, buffer, records);
    this.queue = new LaneQueue(batch);
    this.isShared = isShared;
  }

  /** The batches that are not forwarded yet. */
  get runs(): readonly BatchRun[] {
    return [...new Set(this.#window.map(({ run }) => run))];
  }

  /** Finished records that wait for an earlier one. */
  get heldForOrder(): number {
    return this.runs.reduce((sum, { batch }) => sum + batch.heldForOrder, 0);
  }

  get open(): number {
    return this.#window.length;
  }

  /** The source of the next record. The queue must not be empty. */
  get account(): SourceAccount {
    const [{ slots }, index] = this.queue.first;
    return this.#stage.run.context.tracker.accountOf(slots[index]!);
  }

  /** False if no batch may begin until the finished ones have gone on. The queue must not be empty. */
  get hasRoom(): boolean {
    if (this.open === this.working) return true;
    const { budget, options } = this.#stage.run.context;
    return this.open < windowBatchesMax &&
      this.#heldBytes < options.queueBytesMax &&
      (this.#heldBytes === 0 || budget.outputRoom(this.account) > 0) &&
      this.#records < this.#stage.room.windowRecords;
  }

  isAhead(run: BatchRun): boolean {
    return !this.isShared && this.#window[0]!.run !== run;
  }

  /** Takes the next records as a new batch. */
  begin(records: number): BatchRun {
    const run = this.#spare ?? new BatchRun(this.#stage, this.#callee, this);
    this.#spare = undefined;
    this.working++;
    this.#take(run, records);
    return run;
  }

  extend(run: BatchRun): boolean {
    const { count } = this.queue;
    const more = count > 0 ? this.#stage.room.takeable(count, this.account) : 0;
    if (more > 0) this.#take(run, more);
    return more > 0;
  }

  finished(run: BatchRun): void {
    invariant(this.working > 0, "only a working batch finishes");
    this.working--;
    this.hasJustFinished = true;
    this.#heldBytes += run.resultBytes;
  }

  forward(): void {
    // Room in a next stage can lead to a batch that finishes at once, from its cache.
    if (this.#isForwarding) return;
    this.#isForwarding = true;
    for (let first; (first = this.#window[0]);) {
      const { run, end } = first, { count } = run.batch;
      run.batch.forwardFinished(this.#forward, end);
      if (!run.isFinishedBefore(end)) break;
      this.#window.shift();
      if (end < count) continue;
      this.#heldBytes -= run.resultBytes;
      this.#records -= count;
      run.clear();
      this.#spare = run;
      this.#stage.room.finished(count);
    }
    this.#isForwarding = false;
    invariant(this.working <= this.open, "each working batch is in the window");
    invariant(
      this.open > 0 || this.#records === 0 && this.#heldBytes === 0,
      "an empty window holds nothing",
    );
  }

  #take(run: BatchRun, records: number): void {
    const { batch } = run, from = batch.count;
    this.queue.take(batch, records);
    this.#window.push({ run, end: batch.count });
    this.#records += batch.count - from;
    run.plan(from);
    this.#stage.room.taken(batch.count - from);
    watchTaken(this.#stage, batch, from);
  }
}
