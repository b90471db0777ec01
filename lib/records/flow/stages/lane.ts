/**
 * A lane of a stage. It takes batches from its queue, calls the service, and settles, forwards, retries or
 * dead-letters the records. One call is in flight at a time. Retries go first, so that records reach the service in
 * the order of the queue.
 */
import type { Fence } from "../acks/fence.ts";
import { CallQueue } from "./call_queue.ts";
import {
  firstPositions,
  LaneBatch,
  RecordStatus,
} from "../calls/lane_batch.ts";
import { countEnded } from "./ended_records.ts";
import { watchTaken } from "./fenced_call.ts";
import { LaneQueue } from "./lane_queue.ts";
import { outputBuffer } from "./output_buffer.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { ServedKind } from "../ports.ts";
import { LaneRetries, type NextStep, type Pause } from "./lane_retries.ts";
import type { LaneStage } from "./lane_stage.ts";
import type {
  CallResult,
  MadeRecords,
  PlanCall,
  StageCall,
  WrittenRecords,
} from "../calls/stage_call.ts";
import type { Choice, EndedCall, StageService } from "./stage_service.ts";

const isClosed = ({ isClosed }: Fence): boolean => isClosed;

enum State {
  Idle,
  Calling,
  /** The lane waits before its next call. */
  Waiting,
}

export class Lane<Kind extends ServedKind> {
  readonly queue: LaneQueue;
  readonly batch: LaneBatch = new LaneBatch();
  readonly #stage: LaneStage;
  readonly #service: StageService<Kind>;
  readonly #planCall: PlanCall<Kind>;
  readonly #forward: (buffer: RecordBuffer, records: Records) => void;
  readonly #calls: CallQueue = new CallQueue();
  /** Defined once a call for the batch has failed. */
  #retries: LaneRetries<Kind> | undefined;
  /** Finished records of the batch. */
  #done = 0;
  #state: State = State.Idle;
  #cancelTimer: (() => void) | undefined;
  /** What can end the wait early. */
  #until: Pause["until"] = "time";
  #isPumping = false;
  #closed = false;

  constructor(
    stage: LaneStage,
    service: StageService<Kind>,
    planCall: PlanCall<Kind>,
  ) {
    this.#stage = stage;
    this.#service = service;
    this.#planCall = planCall;
    const { run, settings: { index, batch } } = stage;
    this.#forward = (buffer, records) => run.forward(index, buffer, records);
    this.queue = new LaneQueue(batch);
  }

  /** Number of records that no service has processed yet. */
  get unfinished(): number {
    return this.#calls.count + this.queue.count;
  }

  /** Number of unfinished records that failed while a later record of the same call passed. */
  get overtaken(): number {
    return this.#calls.countIn(this.batch.overtaken);
  }

  /** Number of records in the current batch. */
  get working(): number {
    return this.batch.count - this.#done;
  }

  get busy(): boolean {
    return this.#state === State.Calling;
  }

  /** Makes the next call if possible. */
  pump(): void {
    // A call can end at once and lead back here. The loop then makes the next one.
    if (this.#closed || this.#isPumping || this.#stage.run.isPaused) return;
    this.#isPumping = true;
    while (this.#state === State.Idle && this.#hasCall()) this.#send();
    this.#isPumping = false;
  }

  /** Ends the wait for an instance, or for the whole service if `isBack` is true. */
  wake(isBack = false): void {
    const isOver = this.#until === "instance is back" ||
      isBack && this.#until === "service is back";
    if (this.#state === State.Waiting && isOver) this.#resume();
    else this.pump();
  }

  /** Settles the records in these slots, except those in a running call. */
  skip(slots: ReadonlySet<number>): void {
    const queued = Uint32Array.from(this.queue.takeOut(slots));
    this.#missed(queued);
    this.#stage.skipped(queued);
    const isSkipped = (at: number) => slots.has(this.batch.slots[at]!);
    if (this.busy || !this.#calls.some(isSkipped)) return;
    this.#retries?.endInquiry();
    const retried = Uint32Array.from(this.#calls.takeOut(isSkipped));
    this.#missed(this.batch.slotsOf(retried));
    this.#settle(retried);
    this.#finish();
    if (this.#calls.isEmpty) this.#resume();
  }

  /** Removes all records for good. Calls `each` with the slot of each branch. */
  takeUnfinished(each: (slot: number) => void): void {
    this.close();
    this.queue.clear((buffer, indexes) => {
      for (const index of indexes) each(buffer.slots[index]!);
    });
    this.batch.takeUnfinished(each);
  }

  /** Stops at once. Later answers are ignored. */
  close(): void {
    this.#closed = true;
    this.#clearTimer();
  }

  /** Takes the next batch if one is due. Returns true if there is a call to make. */
  #hasCall(): boolean {
    if (!this.#calls.isEmpty) return this.#stage.mayContinue();
    if (this.queue.count === 0) return false;
    const { run } = this.#stage;
    const nowMs = run.context.ports.clock.monotonicMs();
    const dueInMs = this.queue.dueInMs(nowMs, run.lingerMsMax);
    if (dueInMs > 0) {
      if (!this.#cancelTimer) this.#startTimer(dueInMs, () => this.pump());
      return false;
    }
    this.#clearTimer();
    const count = this.#stage.takeable(this.queue.count);
    if (count === 0) return false;
    this.queue.take(this.batch, count);
    this.#stage.taken(this.batch.count);
    this.#calls.begin(firstPositions(this.batch.count));
    watchTaken(this.#stage, this.batch, 0);
    return true;
  }

  /** Adds queued records to the batch, to test whether others pass. Returns false if there are none. */
  #takeMore(): boolean {
    const { count } = this.batch;
    const { rest } = this.#calls;
    const more = this.#stage.takeableInDoubt(this.queue.count, rest.length);
    if (more === 0) return false;
    this.queue.take(this.batch, more);
    this.#stage.taken(this.batch.count - count);
    this.#calls.append(firstPositions(this.batch.count).subarray(count));
    watchTaken(this.#stage, this.batch, count);
    return true;
  }

  #send(): void {
    const { positions, grouped } = this.#calls.next;
    const { tracker } = this.#stage.run.context;
    const fences = tracker.fencesOf(this.batch.slots, positions);
    if (fences.some(isClosed)) return this.#stage.withdraw();
    const { loadBalance } = this.#stage.settings.selector;
    const isByKey = loadBalance === "consistent_hash";
    if (isByKey && !grouped) {
      const groups = this.#service.groupByKey(this.batch, positions);
      if (groups) return this.#calls.group(groups);
    }
    const keyHash = isByKey ? this.batch.orderHash(positions[0]!) : 0;
    const only = this.#retries?.instanceId;
    const choice = this.#service.choose(keyHash, only);
    if (choice.kind !== "call") return this.#waitFor(choice, keyHash, only);
    const { instance } = choice;
    const { recordsMax } = this.#service;
    if (positions.length > recordsMax) return this.#calls.splitAt(recordsMax);
    const call = this.#planCall(this.batch, positions, instance);
    const { length } = call.positions;
    if (length < positions.length) return this.#calls.splitAt(length);
    const startMs = this.#stage.run.context.ports.clock.monotonicMs();
    const request = call.encode(this.#service.nextBatchId(), startMs);
    this.#state = State.Calling;
    if (request === undefined) {
      const known = { instance, startMs, lastPass: undefined };
      return this.#pause(this.#answered(undefined, call, known));
    }
    const sent = { fences, held: () => this.batch.unfinished() };
    this.#service.call(instance, request, length, sent, (answer, ended) => {
      if (!this.#closed) this.#ended(this.#answered(answer, call, ended));
    }, (error, ended, mayBeOthers) => {
      call.failed?.(error);
      if (this.#closed) return;
      if (fences.some(isClosed)) {
        // The fence may be the cause, so the failure says nothing about the service or a record.
        this.#service.forgetFailures();
        return this.#ended(undefined);
      }
      if (ended.isUnanswered) this.#stage.counters.repeated += length;
      const step = this.#failures.failed(error, ended, mayBeOthers);
      this.#ended(this.#follow(step));
    });
  }

  /** Waits, as no instance can be called now. `only` names the one instance that was allowed. */
  #waitFor(
    choice: Exclude<Choice<Kind>, { readonly kind: "call" }>,
    keyHash: number,
    only: string | undefined,
  ): void {
    const isGone = only !== undefined && (choice.kind === "none" ||
      this.#service.choose(keyHash).kind === "call");
    if (isGone) return this.#failures.endInquiry();
    const ms = choice.kind === "none"
      ? this.#service.waitForInstance()
      : choice.ms;
    const until = "instance is back";
    this.#pause(this.#follow(this.#failures.withoutService({ ms, until })));
  }

  /** Handles an answer. It is undefined if all results were cached. Returns the pause before the next call. */
  #answered(
    answer: Uint8Array | undefined,
    call: StageCall,
    ended: EndedCall<Kind>,
  ): Pause | undefined {
    const { batch } = this;
    const { run: { context: { ports } }, counters } = this.#stage;
    batch.refused = 0;
    let result: CallResult;
    try {
      result = call.decode(answer, ports.clock.monotonicMs());
    } catch (error) {
      return this.#follow(this.#failures.unreadable(error, ended));
    }
    counters.unknownResults += result.unknown;
    if (ended.isUnanswered) {
      counters.repeated +=
        batch.positionsWith(call.positions, RecordStatus.Failed).length;
    }
    if (result.spent) ports.release(result.spent);
    if (result.kind === "made") this.#keep(result);
    else {
      this.#settleWritten(result, call.positions);
      if (result.left) {
        return this.#follow(this.#failures.notAllTaken(result.left, ended));
      }
    }
    if (batch.refused > 0) {
      return this.#follow(this.#failures.refused(call.sent, ended));
    }
    if (answer) this.#service.succeeded(ended, call.positions.length);
    this.#calls.take();
    if (this.#retries) return this.#follow(this.#retries.passed());
    this.#finish();
    return undefined;
  }

  /** Created when the first call for the batch fails. */
  get #failures(): LaneRetries<Kind> {
    return this.#retries ??= new LaneRetries(
      this.#stage,
      this.#service,
      this.batch,
      this.#calls,
      () => this.#takeMore(),
    );
  }

  /** Keeps the records that a service made until they are forwarded. Settles records that end here. */
  #keep({ outputs, split, filtered, dropped, missed = 0 }: MadeRecords): void {
    const { run } = this.#stage;
    if (outputs) this.batch.addOutputs(outputBuffer(run.context, outputs));
    for (const { slot, more } of split) run.addBranches(slot, more);
    this.#stage.counters.missed += missed;
    this.#end(filtered, "filtered");
    this.#end(dropped, "dropped");
  }

  /** Settles written records, or passes them to the flusher. */
  #settleWritten(
    { pendingIn, left, deadLetters = [] }: WrittenRecords,
    positions: Uint32Array,
  ): void {
    const { batch } = this;
    const { run, flusher } = this.#stage;
    const done = batch.refused === 0 && left === undefined
      ? positions
      : batch.positionsWith(positions, RecordStatus.Done);
    if (deadLetters.length > 0) {
      const slot = batch.slots[positions[0]!]!;
      this.#stage.deadLetters.handedBack(slot, deadLetters);
    }
    if (pendingIn) return flusher!.add(pendingIn, batch, done);
    flusher?.wroteDurably();
    run.settle(batch.slotsOf(done));
  }

  #settle(positions: Uint32Array): void {
    this.batch.setAll(positions, RecordStatus.Done);
    this.#stage.run.settle(this.batch.slotsOf(positions));
  }

  /** These records will be settled without arriving, so no dedupe stage may remember their keys. */
  #missed(slots: Uint32Array): void {
    const { run, settings } = this.#stage;
    for (const slot of slots) {
      run.context.tracker.watched.missed(slot, settings);
    }
  }

  /** Counts and settles records that end here without reaching a sink. */
  #end(positions: Uint32Array, how: "filtered" | "dropped"): void {
    if (positions.length === 0) return;
    countEnded(this.#stage, this.batch, positions, how);
    this.#settle(positions);
  }

  /** Makes dead letters and drops records after a failure. Returns the pause before the next call. */
  #follow({ deadLetters, dropped, pause }: NextStep): Pause | undefined {
    const { batch } = this;
    for (const position of deadLetters) {
      batch.statuses[position] = RecordStatus.Done;
      this.#stage.deadLetters.add(
        batch.buffer(position),
        batch.indexes[position]!,
        batch.failures.get(position)!,
        batch.attempts[position]!,
        batch.firstFailureMs.get(position),
      );
    }
    if (dropped.length > 0) this.#missed(batch.slotsOf(dropped));
    this.#end(dropped, "dropped");
    this.#finish();
    return pause;
  }

  /** Forwards finished records. If the whole batch is finished, clears it. */
  #finish(): void {
    const { counters, settings } = this.#stage;
    const { count } = this.batch;
    this.batch.forwardFinished(this.#forward);
    const done = count - this.#calls.count;
    // Records at another sidecar are counted there.
    if (settings.kind !== "relay") counters.processed += done - this.#done;
    this.#done = done;
    if (!this.#calls.isEmpty) return;
    this.#done = 0;
    this.batch.clear();
    this.#retries = undefined;
    this.#stage.finished(count);
  }

  /** Continues after a call. */
  #ended(pause: Pause | undefined): void {
    this.#pause(pause);
    this.pump();
    this.#stage.run.callEnded();
  }

  #pause(pause: Pause | undefined): void {
    this.#state = pause ? State.Waiting : State.Idle;
    if (!pause) return;
    this.#until = pause.until;
    if (pause.ms < Infinity) this.#startTimer(pause.ms, () => this.#resume());
  }

  #resume(): void {
    this.#clearTimer();
    this.#state = State.Idle;
    this.pump();
  }

  #startTimer(ms: number, work: () => void): void {
    this.#clearTimer();
    const { context } = this.#stage.run;
    this.#cancelTimer = context.ports.scheduler.after(ms, () => {
      this.#cancelTimer = undefined;
      work();
      context.flushAcks();
    });
  }

  #clearTimer(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }
}
