/**
 * Handles the failures of a batch with `on_error: test`. Records are sent again, wait for the service, or
 * become dead letters. `Inquiry` finds out who is at fault. A batch has no BatchRetries until a call fails.
 */
import type { CallQueue } from "./call_queue.ts";
import { type Failure, failureOf, ServerFailure } from "../failure.ts";
import { type Blame, blame } from "../../../base/blame.ts";
import { crashRestMs } from "../../limits.ts";
import { hintFor, seenIn, symptomIn, wordsIn } from "./seen_failure.ts";
import { type FailedCall, Inquiry, type Step } from "./inquiry.ts";
import { type LaneBatch, RecordStatus } from "../calls/lane_batch.ts";
import type { Symptom } from "../scheduling/symptom.ts";
import { backoffMs } from "../../../base/retry.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import {
  noteOvertaken,
  stoppedAt,
  waitingAt,
  warnOfLate,
} from "./record_reports.ts";
import type { LaneStage } from "./lane_stage.ts";
import type { CallingBatch } from "./next_call.ts";
import {
  callAgain,
  countFailures,
  endUnserved,
  type NextStep,
  nothingTried,
  type Pause,
  type Retries,
} from "./retries.ts";
import { sortAnswer, type SortedAnswer } from "./sorted_answer.ts";
import type { Held } from "./target_keys.ts";
import { TurnedAway } from "./turned_away.ts";
import type { ServiceCall, StageService } from "./stage_service.ts";
import { noteError } from "./stage_errors.ts";
import {
  withSizeAdvice,
  withTimeoutAdvice,
  withWaitAdvice,
} from "./call_advice.ts";

/** The other records of the lane. */
export interface Neighbours {
  /** Adds waiting records to the batch. Returns false if there are none. */
  takeMore(): boolean;
  isUnordered(): boolean;
  passedBehind(position: number): Held | undefined;
}

export class BatchRetries implements Retries {
  readonly inquiry: Inquiry;
  readonly #calling: CallingBatch;
  readonly #stage: LaneStage;
  readonly #service: StageService;
  readonly #batch: LaneBatch;
  readonly #calls: CallQueue;
  readonly #neighbours: Neighbours;
  readonly #turnedAway: TurnedAway;
  /** The replicas at which a call of the batch has timed out. */
  readonly #hung: Set<ServiceCall["model"]> = new Set();

  constructor(calling: CallingBatch, neighbours: Neighbours) {
    const { stage, service, batch, calls } = calling;
    this.#calling = calling;
    this.#stage = stage;
    this.#service = service;
    this.#batch = batch;
    this.#calls = calls;
    this.#neighbours = neighbours;
    this.inquiry = new Inquiry(batch, calls, neighbours.takeMore);
    this.#turnedAway = new TurnedAway(calling);
  }

  passed(positions: Uint32Array): NextStep {
    this.#notePassed(positions);
    if (this.inquiry.testsQuota) this.#service.quotaTestPassed();
    const { late } = this.inquiry;
    if (late !== undefined && this.#isConnector) {
      warnOfLate(this.#stage, this.#batch, late);
    }
    return this.#follow(this.inquiry.passed());
  }

  witnessed(hasPassed: boolean): NextStep {
    return this.#follow(this.inquiry.witnessed(hasPassed));
  }

  failed(error: ConveyorError, call: ServiceCall): NextStep {
    const { positions } = this.#calls.next, { model, timed } = call;
    const seen = seenIn(error, this.#calling);
    const hint = blame(seen);
    const { count } = this.#turnedAway;
    const symptom = symptomIn(error, hint, call, this.#stage, count);
    const isOfServer = error instanceof ServerFailure;
    if ((this.#isConnector || isOfServer) && !this.inquiry.instanceId) {
      this.#turnedAway.countFrom(positions[0]!);
    }
    const reason = withTimeoutAdvice(failureOf(error), this.#stage, timed);
    const named = this.#isConnector
      ? this.#connectorFailure(reason, hint)
      : reason;
    const failure = withWaitAdvice(named, this.#stage, timed, hint, error);
    this.#stage.counters.errors++;
    noteError(this.#stage, failureOf(error));
    if (this.#isTurnedAway(symptom, hint, error, failure, call)) {
      return callAgain;
    }
    if (this.#stage.settings.stopsAtFailure && positions.length === 1) {
      this.#batch.failures.set(positions[0]!, failureOf(error));
      return this.#stopAt(positions[0]!, call);
    }
    if (symptom === "timeout") {
      model.timedOut(timed);
      this.#hung.add(model);
    } else if (symptom === "cut") model.cut(timed);
    else model.failed(timed, isOfServer ? 1 : timed.records);
    if (call.isLeft) return callAgain;
    if (positions.length > 1) return this.#halve(failure, isOfServer);
    this.#batch.failures.set(positions[0]!, reason);
    const hasNoProof = isOfServer && !error.servesOthers;
    const lastPass = hasNoProof ? undefined : timed.lastPass;
    const how = {
      hint: hintFor(seen, this.#calling),
      symptom,
      lastPass,
      isRefusal: false,
      isCrash: seen.noAnswer === "lost",
    };
    const next = this.#failedAlone(how, call, failure);
    const askedMs = symptom === "busy" && error.retryDelayMs;
    if (askedMs && this.inquiry.mayDelayTests) model.away(timed.endMs, askedMs);
    return next;
  }

  refused(sent: Uint32Array, call: ServiceCall): NextStep {
    const batch = this.#batch;
    const { positions } = this.#calls.next;
    const sorted = sortAnswer(batch, positions, sent);
    const { hasPassed, failedForGood, failed, notTried } = sorted;
    for (const position of [...failedForGood, ...failed]) {
      noteError(this.#stage, batch.failures.get(position)!);
    }
    if (this.#stage.settings.stopsAtFailure) return this.#keepAll(sorted, call);
    if (!hasPassed && failedForGood.length === 0 && !sorted.isUnclear) {
      return this.#nonePassed(sorted, call);
    }
    this.#service.succeeded(call, positions.length);
    this.#notePassed(this.#calls.take().positions);
    const step = this.inquiry.passed();
    const { maxAttempts } = this.#stage.settings.retry;
    const isOver = (position: number): boolean =>
      hasPassed && batch.attempts[position]! >= maxAttempts &&
      !this.#isOfQuota(position);
    const counted = hasPassed
      ? failed.filter((at) => !this.#isOfQuota(at))
      : [];
    countFailures(this.#calling, [...failedForGood, ...counted]);
    const again = failed.filter((position) => !isOver(position));
    const left = Uint32Array.from([...again, ...notTried]).sort();
    batch.setAll(left, RecordStatus.Open);
    if (left.length > 0) this.#calls.put(left);
    const { deadLetters, dropped, pause } = this.#follow(step);
    return {
      deadLetters: [...failedForGood, ...failed.filter(isOver), ...deadLetters],
      dropped,
      pause: hasPassed && again.length > 0
        ? this.#pauseAfter(batch.attemptsOf(again))
        : pause,
    };
  }

  withoutService(): NextStep {
    this.inquiry.end();
    return endUnserved(this.#calling);
  }

  /**
   * Handles an answer in which no record passed. The records count as failed only if one was tried alone, or if
   * others have passed before.
   */
  #nonePassed(
    { failed, notTried }: SortedAnswer,
    call: ServiceCall,
  ): NextStep {
    const batch = this.#batch;
    const calls = this.#calls;
    // A lookup has finished the records whose answer was in its cache.
    calls.dropFromNext((at) => batch.statuses[at] === RecordStatus.Done);
    batch.setAll(calls.next.positions, RecordStatus.Open);
    if (failed.length === 0) {
      this.#service.markUnavailable(call.instance, nothingTried);
      return callAgain;
    }
    if (failed.every((at) => this.#isOfQuota(at))) {
      const { message } = batch.failures.get(failed[0]!)!;
      return this.failed(new ConveyorError(Code.Unknown, message), call);
    }
    const areKnown = failed.length === 1 ||
      failed.every((position) => batch.overtaken.has(position));
    call.model.failed(call.timed, areKnown ? 1 : call.timed.records);
    const reason = batch.failures.get(failed[0]!)!;
    const failure = withWaitAdvice(reason, this.#stage, call.timed, "either");
    if (!areKnown) return this.#halve(failure);
    calls.take();
    if (notTried.length > 0) calls.put(Uint32Array.from(notTried));
    calls.put(Uint32Array.from(failed));
    return this.#failedAlone(
      { hint: "either", isRefusal: true, lastPass: call.timed.lastPass },
      call,
      failure,
    );
  }

  #notePassed(positions: Uint32Array): void {
    const done = this.#batch.positionsWith(positions, RecordStatus.Done);
    for (const position of done) this.#batch.failures.delete(position);
    this.#turnedAway.passed(positions);
  }

  /** True if a service has reported the refusal of a quota as the error of this record. */
  #isOfQuota(position: number): boolean {
    const { message } = this.#batch.failures.get(position)!;
    return blame(wordsIn(message, this.#calling, [position])) === "quota";
  }

  /** Sends all records again that have not passed, in their order. */
  #keepAll(
    { hasPassed, failedForGood, failed, notTried }: SortedAnswer,
    call: ServiceCall,
  ): NextStep {
    const { positions } = this.#calls.take();
    const left = Uint32Array.from([...failedForGood, ...failed, ...notTried])
      .sort();
    const first = left.find((position) => !notTried.includes(position));
    this.#batch.setAll(left, RecordStatus.Open);
    this.#calls.put(left);
    if (hasPassed) this.#service.succeeded(call, positions.length);
    if (first !== undefined) return this.#stopAt(first, call);
    if (!hasPassed) this.#service.markUnavailable(call.instance, nothingTried);
    return callAgain;
  }

  /** Shows the failed record in the status. The next call comes after a pause, as in an outage. */
  #stopAt(position: number, { instance }: ServiceCall): NextStep {
    countFailures(this.#calling, [position]);
    this.#service.markUnavailable(instance, stoppedAt(this.#batch, position));
    this.#stage.run.callFailed();
    return callAgain;
  }

  /** Splits a failed call, as it is unknown which record failed or whether the service did. With `isFirst`, the first failed. */
  #halve(failure: Failure, isFirst = false): NextStep {
    this.inquiry.end();
    this.#service.trouble = failure;
    if (this.#service.isGivenUp) return this.withoutService();
    if (isFirst) this.#calls.splitAt(1);
    else this.#calls.halve();
    this.#stage.run.callFailed();
    return callAgain;
  }

  /** Handles records that certainly failed. */
  #failedAlone(
    how: Pick<
      FailedCall,
      "hint" | "isRefusal" | "symptom" | "lastPass" | "isCrash"
    >,
    call: ServiceCall,
    failure: Failure,
  ): NextStep {
    const { instance, timed: { startMs } } = call;
    const { run, settings, unfinished, overtaken } = this.#stage;
    const { positions } = this.#calls.next;
    this.#service.trouble = withSizeAdvice(failure, settings, call);
    if (this.#service.isGivenUp) return this.withoutService();
    countFailures(this.#calling, positions);
    const { passedMs, refusals } = this.#service;
    const step = this.inquiry.failed({
      ...how,
      instanceId: instance.id,
      startMs,
      nowMs: run.context.ports.clock.monotonicMs(),
      passedMs,
      quotaShownMs: refusals.passedMs,
      expectsToken: how.hint === "quota" && refusals.expectsToken(startMs),
      isUnordered: this.#neighbours.isUnordered(),
      passedBehind: this.#neighbours.passedBehind,
      isSink: settings.kind === "sink",
      attemptsMax: settings.retry.maxAttempts,
      waiting: unfinished,
      overtaken,
      // A replayed record was a dead letter before, so nothing is lost if it becomes one again.
      areReplayed: positions.every((position) =>
        run.context.replays.has(this.#batch.slots[position]!)
      ),
      isConnector: this.#isConnector,
      isFunction: settings.selector.hosted?.kind === "function",
      overwrites: settings.overwrites === true,
      unproven: this.#service.unproven,
    });
    const next = this.#follow(step);
    run.callFailed();
    return next;
  }

  #isTurnedAway(
    symptom: Symptom | undefined,
    ...failed: [Blame, ConveyorError, Failure, ServiceCall]
  ): boolean {
    if (symptom === "busy") {
      return !this.inquiry.testsQuota && this.#turnedAway.busy(...failed);
    }
    const isAway = !symptom && this.#turnedAway.outage(...failed);
    if (isAway) this.inquiry.wasHeldBack = false;
    return isAway;
  }

  /** If one record gets no answer again and again, the status names it. */
  #connectorFailure(failure: Failure, hint: Blame): Failure {
    const { positions } = this.#calls.next;
    const isNamed = hint === "unavailable" && positions.length === 1 &&
      this.#turnedAway.count > 0;
    return isNamed ? waitingAt(this.#batch, positions[0]!, failure) : failure;
  }

  get #isConnector(): boolean {
    return this.#stage.settings.selector.hosted?.kind === "connector";
  }

  #follow(step: Step): NextStep {
    switch (step.kind) {
      case "send":
        return callAgain;
      case "pause":
        return { ...callAgain, pause: this.#pauseAfter(step.attempts) };
      case "wait": {
        const [first] = this.#calls.next.positions;
        const { trouble = this.#batch.failures.get(first!)! } = this.#service;
        this.#service.markAtFault(trouble);
        if (this.#service.isGivenUp) return this.withoutService();
        this.#service.isolation.release(this.#batch);
        // Only other batches can show that the service works, and this record would crash it before them.
        const yields = this.inquiry.isOfCrash && this.#calls.count === 1 &&
          this.#stage.unfinished > 1;
        const ms = yields ? crashRestMs : this.#pauseAfter(step.rounds).ms;
        return { ...callAgain, pause: { ms, until: "service is back" } };
      }
      case "dead letters":
        this.#service.recordsAtFault(
          step.isProven ? 0 : step.positions.length,
          this.inquiry.isOfQuota
            ? this.#batch.failures.get(step.positions[0]!)
            : undefined,
        );
        // A call of another batch would make the next refused record wait for the quota again.
        if (!this.inquiry.hasMoreRefused) this.#service.isolation.clear();
        if (this.inquiry.isOfQuota) this.#turnedAway.reset();
        for (const model of this.#hung) model.recover();
        this.#hung.clear();
        if (step.isOvertaken) {
          for (const at of step.positions) noteOvertaken(this.#batch, at);
        }
        // The other records may pass without the bad ones.
        this.#calls.join();
        return { ...callAgain, deadLetters: step.positions };
      default:
        return step satisfies never;
    }
  }

  #pauseAfter(attempts: number): Pause {
    const { settings: { retry }, run } = this.#stage;
    // A quota that has refused for long needs long pauses.
    const refusals = this.inquiry.isOfQuota ? this.#turnedAway.count : 0;
    const ms = backoffMs(retry, attempts + refusals, run.context.ports.random);
    return { ms, until: "time" };
  }
}
