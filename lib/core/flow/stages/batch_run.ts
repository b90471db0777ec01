/**
 * Takes one batch through its service, until each record has passed or is a dead letter. It has one call at a time.
 * Retries go first, so that the records reach the service in their order.
 */
import type { Fence } from "../acks/fence.ts";
import {
  firstPositions,
  LaneBatch,
  RecordStatus,
} from "../calls/lane_batch.ts";
import type { CallResult, PlanCall, StageCall } from "../calls/stage_call.ts";
import { type Failure, unreadableAnswer } from "../failure.ts";
import type { ServedKind, ServiceInstance } from "../ports.ts";
import type { Choice, ChosenCall } from "../scheduling/scheduler.ts";
import { AsideRequest } from "./aside_request.ts";
import { BatchOutcomes } from "./batch_outcomes.ts";
import { CallQueue } from "./call_queue.ts";
import { heldIn, type HeldRecord } from "./held_record.ts";
import type { LaneStage } from "./lane_stage.ts";
import {
  type CallingBatch,
  nextAccount,
  nextCall,
  unaccepted,
} from "./next_call.ts";
import { RecordRetries } from "./record_retries.ts";
import {
  endUnserved,
  type NextStep,
  notAllTaken,
  type Pause,
} from "./retries.ts";
import type { ServiceCall, StageService } from "./stage_service.ts";
import { feedOf } from "./function_feed.ts";
import { invariant } from "../../../base/invariant.ts";

/** Time after which a batch looks again whether another one still has the service to itself. */
const isolationLookMs = 1_000;

/** The service of a stage, and the form of its calls. */
export interface Callee {
  readonly service: StageService;
  readonly planCall: PlanCall<ServedKind>;
}

/** A lane, as its batches see it. */
export interface BatchLane {
  readonly isShared: boolean;
  /** The records that no batch has taken yet. */
  readonly queue: { readonly count: number };
  /** True if an earlier batch can have records with the same keys. */
  isAhead(run: BatchRun): boolean;
  /** Adds queued records to a batch whose function has a free place. Returns false if it cannot. */
  extend(run: BatchRun): boolean;
  finished(run: BatchRun): void;
  /** Forwards all results that no earlier record holds back. */
  forward(): void;
}

const isClosed = ({ isClosed }: Fence): boolean => isClosed;

export class BatchRun {
  readonly batch: LaneBatch = new LaneBatch();
  /** The bytes of its results that had to wait when it finished. */
  resultBytes = 0;
  readonly #stage: LaneStage;
  readonly #callee: Callee;
  readonly #lane: BatchLane;
  readonly #calls: CallQueue = new CallQueue();
  readonly #calling: CallingBatch;
  readonly #outcomes: BatchOutcomes;
  /** Defined once a call has failed. */
  #retries: RecordRetries | undefined;
  /** True if `#retries` is from before an edit of the failure policies. */
  #areRetriesOld = false;
  #aside: AsideRequest | undefined;
  #done = 0;
  #state: "ready" | "calling" | "finished" | "closed" = "finished";
  #pause: (Pause & { readonly endMs: number }) | undefined;

  constructor(stage: LaneStage, callee: Callee, lane: BatchLane) {
    const { batch } = this, { service } = callee;
    this.#stage = stage;
    this.#callee = callee;
    this.#lane = lane;
    this.#outcomes = new BatchOutcomes(stage, batch);
    this.#calling = { stage, service, batch, calls: this.#calls };
  }

  /** Number of records that no service has processed yet. */
  get unfinished(): number {
    return this.#calls.count;
  }

  /** The failure of the record that holds up the lane. */
  get blocked(): Failure | undefined {
    return this.#retries?.blocked;
  }

  get held(): HeldRecord | undefined {
    const facts = this.#retries &&
      heldIn(this.#calling, this.#retries);
    return facts && {
      ...facts,
      setAside: () => {
        const { outcome } = this.#aside ??= new AsideRequest(
          this.#calling,
          facts,
        );
        this.#stage.wake();
        return outcome;
      },
      retryNow: () => {
        this.#pause = undefined;
        this.#stage.wake();
      },
    };
  }

  get busy(): boolean {
    return this.#state === "calling";
  }

  get isFinished(): boolean {
    return this.#state === "finished";
  }

  isFinishedBefore(end: number): boolean {
    return end < this.batch.count
      ? !this.#calls.some((position) => position < end)
      : this.isFinished;
  }

  /** Plans a call for the records from this position on, which the batch has just got. */
  plan(from: number): void {
    const positions = firstPositions(this.batch.count);
    if (from > 0) return this.#calls.append(positions.subarray(from));
    invariant(this.#calls.isEmpty, "a batch begins without planned calls");
    this.#calls.put(positions);
    this.#state = "ready";
  }

  /**
   * Makes the next call if it can, to `chosen` if the scheduler was asked already. Returns the time until it wants
   * to try again. That is Infinity if it waits for an event.
   */
  send(nowMs: number, chosen?: ChosenCall): number {
    for (; this.#state === "ready"; chosen = undefined) {
      if (this.#aside) return this.#setAside(this.#aside);
      if (this.#areRetriesOld) this.#renewRetries();
      const { endMs = nowMs } = this.#pause ?? {};
      if (endMs > nowMs) return endMs - nowMs;
      this.#pause = undefined;
      if (this.#stage.run.isPaused || !this.#mayContinue) break;
      const waitMs = this.#step(nowMs, chosen);
      if (waitMs !== undefined) return waitMs;
    }
    return Infinity;
  }

  /** Gives the records all their attempts again. */
  policiesChanged(): void {
    this.batch.attempts.fill(0);
    this.#areRetriesOld = this.#retries !== undefined;
  }

  serviceIsBack(): void {
    if (this.#pause?.until === "service is back") this.#pause = undefined;
  }

  /** Settles its records that are in these slots, unless a call is running. */
  skip(slots: ReadonlySet<number>): void {
    const isSkipped = (at: number) => slots.has(this.batch.slots[at]!);
    if (this.#state !== "ready" || !this.#calls.some(isSkipped)) return;
    const skipped = Uint32Array.from(this.#calls.takeOut(isSkipped));
    this.#state = "calling";
    this.#outcomes.skip(skipped);
    this.#advance(skipped.length);
  }

  clear(): void {
    this.batch.clear();
    this.#done = 0;
    this.#areRetriesOld = false;
    this.#retries = this.#pause = undefined;
  }

  /** Stops at once. Later answers are ignored. */
  close(): void {
    this.#state = "closed";
    this.#outcomes.endCall();
    this.#aside?.giveUp();
  }

  #setAside(request: AsideRequest): number {
    this.#state = "calling";
    request.store((isStored) => {
      this.#aside = undefined;
      if (isStored) {
        this.#renewRetries();
        this.#callee.service.forgetFailures();
      }
      this.#ended(undefined);
    });
    return Infinity;
  }

  /** A batch that waits for other calls must not hold them back. */
  #awaitOthers(): number {
    this.#callee.service.isolation.release(this.batch);
    return Infinity;
  }

  get #mayContinue(): boolean {
    return this.#stage.room.mayContinue(nextAccount(this.#calling));
  }

  /** Makes a call, or changes the plan. Returns the time to wait if it can do neither. */
  #step(nowMs: number, chosen: ChosenCall | undefined): number | undefined {
    const { tracker } = this.#stage.run.context, lane = this.#lane;
    const { positions: planned } = this.#calls.next;
    const fences = tracker.fencesOf(this.batch.slots, planned);
    if (fences.some(isClosed)) return void this.#stage.withdraw();
    const choice = nextCall(this.#calling, chosen, nowMs);
    if (choice?.kind !== "call") return choice && this.#withoutCall(choice);
    const { instance } = choice, { positions } = this.#calls.next;
    if ((instance.batchesMax ?? 1) === 1 && lane.isAhead(this)) {
      return this.#awaitOthers();
    }
    if (!this.#callee.service.isolation.admits(this.batch)) {
      return isolationLookMs;
    }
    const call = this.#callee.planCall(this.batch, positions, instance);
    const { length } = call.positions;
    if (length < positions.length) return void this.#calls.splitAt(length);
    this.#call(
      instance,
      call,
      positions === planned
        ? fences
        : tracker.fencesOf(this.batch.slots, positions),
      nowMs,
    );
  }

  #withoutCall(choice: Exclude<Choice, ChosenCall>): number | undefined {
    if (choice.kind === "unaccepted") {
      return void this.#follow(unaccepted(this.#calling));
    }
    return this.#callee.service.waitMsAfter(choice) ??
      void this.#follow(endUnserved(this.#calling));
  }

  #call(
    instance: ServiceInstance,
    call: StageCall,
    fences: readonly Fence[],
    nowMs: number,
  ): void {
    const { service } = this.#callee;
    invariant(!this.busy, "a batch has one call at a time");
    const request = call.encode(service.nextBatchId(), nowMs);
    this.#state = "calling";
    this.#outcomes.beginCall(call.positions);
    if (request === undefined) {
      this.#outcomes.endCall();
      const cached = service.cachedCall(instance, nowMs);
      return this.#follow(this.#read(undefined, call, cached));
    }
    const { count } = this.batch;
    const feed = feedOf(this.#calling, fences, () => this.#lane.extend(this));
    service.call(instance, request, {
      feed,
      records: call.sent.length,
      isFull: this.#lane.queue.count > 0 ||
        this.#calls.count > call.positions.length,
      isJsonLines: this.batch.buffers.every((each) => each.isJsonLines),
      fences,
      held: () => this.batch.unfinished(),
      mayLeave: this.#lane.isShared && !this.#retries,
      answered: (answer, ended) => {
        this.#outcomes.endCall();
        if (!this.busy) return;
        const isExtended = this.batch.count > count;
        const step = this.#read(answer, call, ended, feed !== undefined);
        if (isExtended) this.#calls.join();
        this.#ended(step, feed !== undefined && this.#stage.isHeld);
      },
      failed: (error, ended) => {
        this.#outcomes.endCall();
        call.failed?.(error);
        if (!this.busy) return;
        if (fences.some(isClosed)) {
          // The fence may be the cause, so the failure says nothing about the service or a record.
          service.forgetFailures();
          return this.#ended(undefined);
        }
        const { length } = call.positions;
        if (ended.isUnanswered) this.#stage.counters.repeated += length;
        this.#ended(this.#failures.failed(error, ended));
      },
    });
  }

  /** Handles an answer. It is undefined if all results were cached. */
  #read(
    answer: Uint8Array | undefined,
    call: StageCall,
    ended: ServiceCall,
    mayBeOpen = false,
  ): NextStep | undefined {
    const { batch } = this;
    const { run: { context: { ports } }, counters } = this.#stage;
    batch.refused = 0;
    let result: CallResult;
    try {
      result = call.decode(answer, ended.timed.endMs);
    } catch (error) {
      return this.#failures.failed(unreadableAnswer(error), ended);
    }
    if (ended.isUnanswered) {
      counters.repeated +=
        batch.positionsWith(call.positions, RecordStatus.Failed).length;
    }
    if (result.spent) ports.release(result.spent);
    if (result.kind === "made") {
      this.#outcomes.keep(result, call.positions.length - batch.refused);
    } else {
      this.#outcomes.settleWritten(result, call.positions);
      if (result.left) return notAllTaken(this.#calling, result.left, ended);
    }
    const step = this.#planRest(answer, call, ended, mayBeOpen);
    if (result.kind === "made" && result.again) {
      batch.setAll(result.again, RecordStatus.Open);
      this.#calls.append(result.again);
    }
    return step;
  }

  /** Ends an answered call, and plans its records that are not done. */
  #planRest(
    answer: Uint8Array | undefined,
    call: StageCall,
    ended: ServiceCall,
    mayBeOpen: boolean,
  ): NextStep | undefined {
    const { batch } = this;
    if (
      mayBeOpen && batch.statuses[call.positions[0]!] === RecordStatus.NotTried
    ) {
      // The function still works on the first record, which is neither a failure nor a success.
      return void batch.setAll(call.positions, RecordStatus.Open);
    }
    if (batch.refused > 0) return this.#failures.refused(call.sent, ended);
    if (answer) {
      this.#callee.service.succeeded(ended, call.positions.length);
      this.#callee.service.failing.passed(ended.instance);
    }
    const { positions } = this.#calls.take();
    return this.#retries?.passed(positions);
  }

  /** Created when the first call fails. */
  get #failures(): RecordRetries {
    return this.#retries ??= new RecordRetries(this.#calling);
  }

  #renewRetries(): void {
    this.#areRetriesOld = false;
    this.#callee.service.isolation.delete(this.batch);
    this.#retries = new RecordRetries(this.#calling);
    this.#pause = undefined;
  }

  /** With `isLast`, the unfinished records return to the queue, where a stop can leave them. */
  #ended(step: NextStep | undefined, isLast = false): void {
    this.#follow(step);
    if (isLast) this.#giveBack();
    this.#stage.wake();
    this.#stage.run.callEnded();
  }

  /** Returns its unfinished records to the front of the queue. No call may be running. */
  #giveBack(): void {
    if (this.#state !== "ready") return;
    const { batch } = this;
    // Later results would go on first, and a mirror skips a change that comes after a newer one.
    const finished = batch.count - this.#calls.count;
    const hasGap = !this.isFinishedBefore(finished);
    if (hasGap && this.#stage.settings.stopsAtFailure) return;
    const left = Uint32Array.from(this.#calls.takeOut(() => true)).sort();
    for (const at of left.toReversed()) {
      this.#stage.putBack(batch.buffer(at), batch.indexes.slice(at, at + 1));
    }
    batch.setAll(left, RecordStatus.Done);
    this.#advance(left.length);
  }

  /** Makes dead letters, drops records, and begins the pause that a failure asks for. */
  #follow(step: NextStep | undefined): void {
    if (step === undefined) return this.#advance(0);
    const { pause } = step, { clock } = this.#stage.run.context.ports;
    this.#pause = pause && { ...pause, endMs: clock.monotonicMs() + pause.ms };
    this.#advance(this.#outcomes.giveUp(step));
  }

  /** Counts and forwards finished records. `uncounted` of them were skipped or given back, or are dead letters that are not stored yet. */
  #advance(uncounted: number): void {
    const { counters, settings } = this.#stage;
    const done = this.batch.count - this.#calls.count;
    // Relayed records are counted at their router.
    if (settings.kind !== "relay") {
      counters.processed += done - this.#done - uncounted;
    }
    this.#done = done;
    if (this.#state === "closed") return;
    if (this.#aside?.isWanted === false) {
      this.#aside.giveUp();
      this.#aside = undefined;
    }
    invariant(!this.isFinished, "a batch finishes once");
    invariant(done >= 0, "a batch plans only its own records");
    this.#state = this.#calls.isEmpty ? "finished" : "ready";
    if (this.isFinished) {
      if (this.#retries) this.#callee.service.isolation.delete(this.batch);
      this.resultBytes = this.batch.outputBytes;
      this.#lane.finished(this);
    }
    this.#lane.forward();
  }
}
