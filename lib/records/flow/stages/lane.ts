/**
 * A lane of a stage. It takes batches from its queue, calls the service, and settles, forwards, retries or
 * dead-letters the records. One call is in flight at a time. Retries go first, so that records reach the service in
 * the order of the queue.
 *
 * A lane can take a batch ahead, while other lanes have earlier batches of its queue. It then makes one call, and
 * decides nothing before its turn. With batches of 100:
 *
 *   lane A calls with 1-100, lane B with 101-200, lane C with 201-300
 *   B gets its answer, and holds it unread. The call of C fails, and C waits.
 *   A gets its answer, and forwards 1-100. B reads its answer, and forwards 101-200. C calls again.
 *
 * If 100 had failed, and A needed other records to test the service, B and C would give their batches back.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { Fence } from "../acks/fence.ts";
import { CallQueue } from "./call_queue.ts";
import {
  firstPositions,
  LaneBatch,
  RecordStatus,
} from "../calls/lane_batch.ts";
import { BatchOutcomes } from "./batch_outcomes.ts";
import { watchTaken } from "./fenced_call.ts";
import { LaneQueue } from "./lane_queue.ts";
import type { Supply } from "./lanes.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { ServedKind } from "../ports.ts";
import { LaneRetries, type NextStep, type Pause } from "./lane_retries.ts";
import type { LaneStage } from "./lane_stage.ts";
import type { CallResult, PlanCall, StageCall } from "../calls/stage_call.ts";
import {
  type CallingLane,
  type NextCall,
  nextCall,
  unaccepted,
} from "./next_call.ts";
import type { EndedCall, StageService } from "./stage_service.ts";

const isClosed = ({ isClosed }: Fence): boolean => isClosed;

const untilTurn: Pause = { ms: Infinity, until: "time" };
const unused = new ConveyorError(
  Code.Canceled,
  "The call was made ahead, and its answer was not used",
);

/** The answer to a call that was made ahead. */
interface HeldAnswer<Kind extends ServedKind> {
  readonly answer: Uint8Array | undefined;
  readonly call: StageCall;
  readonly ended: EndedCall<Kind>;
}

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
  readonly #calling: CallingLane<Kind>;
  readonly #outcomes: BatchOutcomes;
  /** Where the batch came from. */
  #supply: Supply | undefined;
  /** True until the turn of a batch that was taken ahead. */
  #isAhead = false;
  #held: HeldAnswer<Kind> | undefined;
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
    queue: LaneQueue = new LaneQueue(stage.settings.batch),
  ) {
    this.#stage = stage;
    this.#service = service;
    this.#planCall = planCall;
    const { run, settings: { index } } = stage;
    this.#forward = (buffer, records) => run.forward(index, buffer, records);
    this.queue = queue;
    this.#outcomes = new BatchOutcomes(stage, this.batch);
    const wake = (): void => {
      this.wake();
      run.context.flushAcks();
    };
    const calls = this.#calls, { settings } = stage;
    this.#calling = {
      stage,
      settings,
      service,
      batch: this.batch,
      calls,
      wake,
    };
  }

  /** Number of records in the batch that no service has processed yet. */
  get unfinished(): number {
    return this.#calls.count;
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

  /** True if it has neither a batch nor a call. */
  get isFree(): boolean {
    return this.batch.count === 0 && !this.busy;
  }

  get holder(): string | undefined {
    return this.#stage.flusher?.holderOf(this.batch);
  }

  /** Makes the next call if possible. */
  pump(): void {
    // A call can end at once and lead back here. The loop then makes the next one.
    if (this.#closed || this.#isPumping || this.#stage.run.isPaused) return;
    this.#isPumping = true;
    while (this.#state === State.Idle && this.#hasCall()) this.#send();
    this.#isPumping = false;
    this.#stage.nextBeside(this)?.pump();
  }

  /** Ends the wait for an instance, or for the whole service if `isBack` is true. */
  wake(isBack = false): void {
    const isOver = this.#until === "instance is back" ||
      isBack && this.#until === "service is back";
    if (this.#state === State.Waiting && isOver) this.#resume();
    else this.pump();
  }

  /** If the whole batch is forwarded, clears it. */
  forwardBefore(end: number): boolean {
    if (this.#isAhead) this.#beginTurn();
    const { count } = this.batch;
    this.batch.forwardFinished(this.#forward, end);
    if (end < count) return !this.#calls.some((position) => position < end);
    if (!this.#calls.isEmpty) return false;
    this.#done = 0;
    this.batch.clear();
    this.#retries = this.#supply = undefined;
    this.#stage.finished(count);
    return true;
  }

  giveBack(): boolean {
    if (!this.#isAhead) return false;
    const { batch } = this, { count } = batch;
    this.#service.pauseOverlap();
    this.#dropAnswer();
    const parts: [RecordBuffer, number[]][] = [];
    for (const [buffer, index] of batch.unfinished()) {
      if (parts.at(-1)?.[0] !== buffer) parts.push([buffer, []]);
      parts.at(-1)![1].push(index);
    }
    for (const [buffer, indexes] of parts.reverse()) {
      this.#stage.putBack(buffer, Uint32Array.from(indexes));
    }
    this.#calls.takeOut(() => true);
    this.#done = 0;
    batch.clear();
    this.#supply = undefined;
    this.#isAhead = false;
    this.#stage.finished(count);
    return true;
  }

  /** Settles the records of its batch that are in these slots, unless a call is running. */
  skip(slots: ReadonlySet<number>): void {
    const isSkipped = (at: number) => slots.has(this.batch.slots[at]!);
    if (this.busy || !this.#calls.some(isSkipped)) return;
    this.#retries?.endInquiry();
    if (this.#isAhead) this.#dropAnswer();
    const skipped = Uint32Array.from(this.#calls.takeOut(isSkipped));
    this.#outcomes.skip(skipped);
    this.#finish(skipped.length);
    if (this.#calls.isEmpty) this.#resume();
  }

  /** Stops at once. Later answers are ignored. */
  close(): void {
    this.#closed = true;
    this.#clearTimer();
  }

  /** Takes the next batch if one is due. Returns true if there is a call to make. */
  #hasCall(): boolean {
    if (!this.#calls.isEmpty) return this.#stage.mayContinue();
    // A finished batch can wait for its turn.
    const supply = this.batch.count === 0 && this.#stage.supplyOf(this);
    if (!supply) return false;
    const { run } = this.#stage;
    const nowMs = run.context.ports.clock.monotonicMs();
    const dueInMs = supply.queue.dueInMs(nowMs, run.lingerMsMax);
    if (dueInMs > 0) {
      if (!this.#cancelTimer) this.#startTimer(dueInMs, () => this.pump());
      return false;
    }
    this.#clearTimer();
    const count = this.#stage.takeable(supply.count);
    if (count === 0) return false;
    this.#supply = supply;
    this.#isAhead = supply.isAhead === true;
    this.#take(count, (positions) => this.#calls.begin(positions));
    return true;
  }

  /** Adds queued records to the batch, to test whether others pass. Returns false if there are none. */
  #takeMore(): boolean {
    this.#supply!.turns?.recall();
    const { count } = this.#supply!.queue;
    const more = this.#stage.takeableInDoubt(count, this.#calls.rest.length);
    if (more > 0) this.#take(more, (added) => this.#calls.append(added));
    return more > 0;
  }

  #take(recordsMax: number, plan: (positions: Uint32Array) => void): void {
    const { batch } = this, { count } = batch, { queue, turns } = this.#supply!;
    queue.take(batch, recordsMax);
    turns?.add(this, batch.count);
    plan(firstPositions(batch.count).subarray(count));
    this.#stage.taken(batch.count - count);
    watchTaken(this.#stage, batch, count);
  }

  #send(): void {
    const { tracker } = this.#stage.run.context;
    const { positions: planned } = this.#calls.next;
    let fences = tracker.fencesOf(this.batch.slots, planned);
    if (fences.some(isClosed)) return this.#stage.withdraw();
    const choice = nextCall(
      this.#calling,
      this.#retries?.instanceId,
      this.holder,
    );
    if (this.#isAhead && choice && !this.#service.allowsAhead(choice)) {
      return this.#pause(untilTurn);
    }
    if (choice?.kind !== "call") return choice && this.#waitFor(choice);
    const { instance } = choice, { positions } = this.#calls.next;
    if (positions !== planned) {
      fences = tracker.fencesOf(this.batch.slots, positions);
    }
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
    this.#stage.rate?.spend(call.sent.length, startMs);
    const sent = { fences, held: () => this.batch.unfinished() };
    this.#service.call(instance, request, length, sent, (answer, ended) => {
      if (this.#closed) return;
      const isGivenBack = this.batch.count === 0;
      if (isGivenBack || this.#isAhead && fences.some(isClosed)) {
        call.failed?.(unused);
        return this.#ended(undefined);
      }
      this.#ended(this.#answered(answer, call, ended));
    }, (error, ended, mayBeOthers) => {
      call.failed?.(error);
      if (this.#closed) return;
      if (this.batch.count === 0) return this.#ended(undefined);
      if (fences.some(isClosed)) {
        // The fence may be the cause, so the failure says nothing about the service or a record.
        this.#service.forgetFailures();
        return this.#ended(undefined);
      }
      if (ended.isUnanswered) this.#stage.counters.repeated += length;
      if (this.#isAhead) {
        this.#stage.counters.errors++;
        return this.#ended(untilTurn);
      }
      const step = this.#failures.failed(error, ended, mayBeOthers);
      this.#ended(this.#follow(step));
    });
  }

  /** Waits, as no instance can be called now. */
  #waitFor(choice: Exclude<NextCall<Kind>, { readonly kind: "call" }>): void {
    const until = "instance is back";
    if (choice.kind === "busy") return this.#pause({ ms: choice.ms, until });
    if (choice.kind === "gone") return this.#failures.endInquiry();
    if (choice.kind === "unaccepted") {
      return this.#pause(this.#follow(unaccepted(this.#calling)));
    }
    const ms = choice.kind === "wait"
      ? choice.ms
      : this.#service.waitForInstance();
    this.#pause(this.#follow(this.#failures.withoutService({ ms, until })));
  }

  /** Handles an answer. It is undefined if all results were cached. Returns the pause before the next call. */
  #answered(
    answer: Uint8Array | undefined,
    call: StageCall,
    ended: EndedCall<Kind>,
  ): Pause | undefined {
    if (this.#isAhead) {
      this.#held = { answer, call, ended };
      return untilTurn;
    }
    const { batch } = this;
    const { run: { context: { ports } }, counters } = this.#stage;
    batch.refused = 0;
    let result: CallResult;
    try {
      result = call.decode(answer, ports.clock.monotonicMs());
    } catch (error) {
      return this.#follow(this.#failures.unreadable(error, ended));
    }
    if (ended.isUnanswered) {
      counters.repeated +=
        batch.positionsWith(call.positions, RecordStatus.Failed).length;
    }
    if (result.spent) ports.release(result.spent);
    if (result.kind === "made") this.#outcomes.keep(result);
    else {
      this.#outcomes.settleWritten(result, call.positions);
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

  /** Reads the held answer, or makes the call that has waited. */
  #beginTurn(): void {
    const held = this.#held, { run } = this.#stage;
    this.#isAhead = false;
    this.#held = undefined;
    if (this.busy) return;
    this.#clearTimer();
    this.#state = State.Calling;
    this.#pause(held && this.#answered(held.answer, held.call, held.ended));
    // A failure can have paused the run for an update. That must not start while other lanes are at work.
    if (run.isPaused) {
      run.context.ports.scheduler.after(0, () => run.callEnded());
    }
    if (!this.#calls.isEmpty) this.pump();
  }

  /** Ends the wait for its turn, as the records of the batch change. */
  #dropAnswer(): void {
    this.#held?.call.failed?.(unused);
    this.#held = undefined;
    this.#clearTimer();
    if (!this.busy) this.#state = State.Idle;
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

  /** Makes dead letters and drops records after a failure. Returns the pause before the next call. */
  #follow(step: NextStep): Pause | undefined {
    this.#finish(this.#outcomes.giveUp(step));
    return step.pause;
  }

  /** Counts and forwards finished records. `uncounted` of them were skipped, or are dead letters that are not stored yet. */
  #finish(uncounted = 0): void {
    const { counters, settings } = this.#stage;
    const { count } = this.batch;
    const done = count - this.#calls.count;
    // Records at another sidecar are counted there.
    if (settings.kind !== "relay") {
      counters.processed += done - this.#done - uncounted;
    }
    this.#done = done;
    const turns = this.#supply?.turns;
    if (turns) turns.pass();
    else this.forwardBefore(count);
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
