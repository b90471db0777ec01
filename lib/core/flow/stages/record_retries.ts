/**
 * Handles the failures of a batch. It finds the record that has failed, and `fateOf` decides. Calls are only ever
 * split, so the records keep their order, and none that has passed is sent again. If 2 always fails:
 *
 *   1-4 fail, and then 1-2. Neither call says which record has failed, so no attempt counts.
 *   1 passes.
 *   2 fails, and fails again after a pause.
 *   2 is sent until it passes. With `on_error: dead_letter`, it becomes a dead letter, and 3-4 follow.
 */
import { type Blame, namesQuota } from "../../../base/blame.ts";
import { Code, ConveyorError, UnansweredError } from "../../../base/errors.ts";
import { backoffMs } from "../../../base/retry.ts";
import { RecordStatus } from "../calls/lane_batch.ts";
import { type Failure, failureOf, nothingFound } from "../failure.ts";
import { type Symptom, symptomOf } from "../scheduling/symptom.ts";
import { withSizeAdvice, withTimeoutAdvice } from "./call_advice.ts";
import {
  blameByStatus,
  causeOf,
  type FailureCause,
  fateOf,
  type RecordFate,
} from "./error_policy.ts";
import type { ReplicaFailure } from "./failing_replicas.ts";
import type { CallingBatch } from "./next_call.ts";
import { blockedAt, stoppedAt } from "./record_reports.ts";
import {
  callAgain,
  countFailures,
  type NextStep,
  nothingTried,
} from "./retries.ts";
import { sortAnswer } from "./sorted_answer.ts";
import { noteError } from "./stage_errors.ts";
import type { ServiceCall } from "./stage_service.ts";
import { TurnedAway } from "./turned_away.ts";

const decoder = new TextDecoder();

export class RecordRetries {
  /** Defined if the latest call has reached a server that is away or busy. One record can cause that too. */
  refusal: Failure | undefined;
  readonly #calling: CallingBatch;
  readonly #turnedAway: TurnedAway;
  /** The position of the latest record that has failed, and holds up its lane until it passes. */
  #blocked: number | undefined;

  constructor(calling: CallingBatch) {
    this.#calling = calling;
    this.#turnedAway = new TurnedAway(calling);
  }

  /** The failure of the record that holds up the lane. */
  get blocked(): Failure | undefined {
    const { stage, batch, calls } = this.#calling;
    // A batch that was given up has released its records.
    const isHeld = batch.count > 0 && calls.some((at) => at === this.#blocked);
    if (!isHeld) return undefined;
    const report = stage.settings.stopsAtFailure ? stoppedAt : blockedAt;
    return report(batch, this.#blocked!);
  }

  /** Handles a successful call, which was removed from the queue. */
  passed(positions: Uint32Array): NextStep {
    const { batch, service } = this.#calling;
    const done = batch.positionsWith(positions, RecordStatus.Done);
    for (const position of done) {
      // A dropped change has further calls, so it can still hold up the lane.
      if (!batch.dropped?.formAt(position)) batch.failures.delete(position);
    }
    this.refusal = undefined;
    this.#turnedAway.passed(positions);
    service.isolation.release(batch);
    return callAgain;
  }

  /** Handles a call that has failed as a whole. */
  failed(error: ConveyorError, call: ServiceCall): NextStep {
    const { stage, service, batch, calls } = this.#calling;
    const { model, timed } = call;
    const failure = withTimeoutAdvice(failureOf(error), stage, timed);
    const isQuota = this.#namesQuota(error);
    const hint = isQuota ? "quota" : blameByStatus(error);
    const cause = isQuota ? "away" : this.#causeOf(error);
    const symptom = this.#symptomOf(error, hint, call);
    const hasReachedServer = hint === "quota" || hint === "unavailable" ||
      cause === "away" && call.isUnanswered;
    this.refusal = hasReachedServer ? failure : undefined;
    stage.counters.errors++;
    noteError(stage, failureOf(error));
    // A quota is no fault of a replica, and a consumer may leave.
    if (hint !== "quota" && stage.hasTimeout) {
      const isAway = cause === "away" || symptom === "timeout";
      this.#noteReplica(call, { failure: failureOf(error), errors: 1, isAway });
    }
    if (fateOf(cause, 0, stage.settings) === "wait" && symptom !== "cut") {
      return this.#wait(hint, error, failure, symptom, call);
    }
    if (symptom === "timeout") model.timedOut(timed);
    else if (symptom === "cut") model.cut(timed);
    else model.failed(timed, timed.records);
    service.isolation.release(batch);
    if (call.isLeft) return callAgain;
    if (call.mayBeOthers && !service.isolation.has(batch)) {
      // Another call can have crashed the service. Only a call that is alone shows that its own record does.
      service.isolation.add(batch);
      return callAgain;
    }
    const { positions } = calls.next;
    if (positions.length > 1) return this.#split(failure);
    const status = cause === "bad record"
      ? RecordStatus.FailedForGood
      : RecordStatus.Failed;
    const advised = withSizeAdvice(failure, stage.settings, call);
    batch.fail(positions[0]!, status, advised);
    return this.#decide([...positions], call);
  }

  /** Handles an answer in which records failed or were not tried. `sent` are the positions that were in the request. */
  refused(sent: Uint32Array, call: ServiceCall): NextStep {
    const { stage, service, batch, calls } = this.#calling;
    const { positions } = calls.next;
    const { hasPassed, failedForGood, failed, isUnclear } = sortAnswer(
      batch,
      positions,
      sent,
    );
    const failing = [...failedForGood, ...failed].sort((a, b) => a - b);
    const hasOnlyFailed = !hasPassed && !isUnclear &&
      failedForGood.length === 0;
    const refusal = hasOnlyFailed && this.#quotaRefusalOf(failed);
    if (refusal) {
      // A lookup has finished the records whose answer was in its cache.
      calls.dropFromNext((at) => batch.statuses[at] === RecordStatus.Done);
      batch.setAll(calls.next.positions, RecordStatus.Open);
      return this.failed(refusal, call);
    }
    for (const at of failing) noteError(stage, batch.failures.get(at)!);
    if (hasPassed) service.failing.passed(call.instance);
    else if (sent.length > 0 && failing.length > 0) {
      const failure = batch.failures.get(failing.at(-1)!)!;
      const errors = failing.length;
      this.#noteReplica(call, { failure, errors, isAway: false });
    }
    // A function for whole batches gives its one error to each record.
    const isOfCall = !hasPassed && sent.length > 1 &&
      failed.length === sent.length &&
      failed.some((at) => batch.attempts[at] === 0);
    if (!hasOnlyFailed) service.succeeded(call, positions.length);
    else if (failed.length > 0) {
      call.model.failed(call.timed, isOfCall ? sent.length : 1);
    } else service.markUnavailable(call.instance, nothingTried);
    this.passed(positions);
    if (!isOfCall) return this.#decide(failing, call);
    this.#planAgain([]);
    return this.#split(batch.failures.get(failed[0]!)!);
  }

  #noteReplica(
    { instance: replica, timed: { endMs: atMs } }: ServiceCall,
    facts: Omit<ReplicaFailure, "replica" | "atMs">,
  ): void {
    this.#calling.service.failing.failed({ ...facts, replica, atMs });
  }

  /** A consumer that leaves says nothing about a record, and neither does a lost connection between two routers. */
  #causeOf(error: ConveyorError): FailureCause {
    const { settings, hasTimeout } = this.#calling.stage;
    const cause = causeOf(error);
    const isGone = !hasTimeout ||
      settings.selector.hosted && error instanceof UnansweredError;
    return cause === "other" && isGone ? "away" : cause;
  }

  /** A replayed record is a dead letter already. It stays one, so that it cannot block its lane again. */
  #fateAt(position: number, attempts: number): RecordFate {
    const { stage: { settings, run }, batch } = this.#calling;
    const isReplay = run.context.replays.has(batch.slots[position]!);
    const policy = isReplay
      ? { ...settings, onError: "dead_letter" as const }
      : settings;
    return fateOf(this.#causeAt(position), attempts, policy);
  }

  /** For a record whose own attempt has failed. */
  #causeAt(position: number): FailureCause {
    const { stage: { settings }, batch } = this.#calling;
    const { hosted } = settings.selector;
    if (batch.statuses[position] === RecordStatus.FailedForGood) {
      return "bad record";
    }
    const isMiss = batch.failures.get(position) === nothingFound;
    const hasNoServer = hosted?.kind === "function" && !hosted.network;
    return isMiss || hasNoServer ? "no outage" : "other";
  }

  /**
   * True if the words of an error name a quota, and its records would wait in any case. A service need not catch the
   * errors of its API's library, and a connector has its server's 429 only in its message.
   */
  #namesQuota(
    error: ConveyorError,
    positions: Iterable<number> = this.#calling.calls.next.positions,
  ): boolean {
    const { stage: { settings }, batch } = this.#calling;
    if (settings.selector.hosted && !settings.callsAnyApi) return false;
    const cause = this.#causeOf(error);
    if (cause === "away") {
      return settings.callsAnyApi === true && namesQuota(error.message);
    }
    const waits = fateOf(cause, Infinity, settings) === "retry" &&
      settings.onUnavailable === "block";
    const textAt = (at: number): string =>
      decoder.decode(batch.buffer(at).view.payload(batch.indexes[at]!));
    return waits &&
      namesQuota(error.message, () => Array.from(positions, textAt).join());
  }

  /** The error of a whole call, if each of these records has failed with the words of a quota. */
  #quotaRefusalOf(failed: readonly number[]): ConveyorError | undefined {
    const { failures } = this.#calling.batch;
    const errorAt = (at: number): ConveyorError =>
      new ConveyorError(Code.Unknown, failures.get(at)!.message);
    const isRefusal = failed.length > 0 &&
      failed.every((at) => this.#namesQuota(errorAt(at), [at]));
    return isRefusal ? errorAt(failed[0]!) : undefined;
  }

  /**
   * A symptom sets the size and the pace of later calls, and never the fate of a record. Connectors and functions size
   * their own requests.
   */
  #symptomOf(
    error: ConveyorError,
    hint: Blame,
    call: ServiceCall,
  ): Symptom | undefined {
    const { settings, hasTimeout } = this.#calling.stage;
    if (!hasTimeout) return undefined;
    if (settings.selector.hosted) {
      return settings.callsAnyApi && hint === "quota" ? "busy" : undefined;
    }
    if (call.isLeft) return "timeout";
    // A proxy can get a lower limit, so longer calls of the past soon prove nothing.
    const isOutdated = hint !== "quota" && this.#turnedAway.count > 1;
    return symptomOf(
      error,
      hint,
      call.timed,
      settings.retry.attemptTimeoutMs,
      isOutdated ? 0 : call.model.size.longestMs,
    );
  }

  #wait(
    hint: Blame,
    error: ConveyorError,
    failure: Failure,
    symptom: Symptom | undefined,
    call: ServiceCall,
  ): NextStep {
    const { stage, service, batch, calls } = this.#calling;
    // The service answers again, so the last failure of the record is past.
    if (hint === "quota") this.#blocked = undefined;
    if (symptom === "busy") {
      if (this.#turnedAway.busy(hint, error, failure, call)) return callAgain;
      // A service that stays busy may still take a smaller call.
      const mayHalve = !stage.settings.selector.hosted &&
        calls.next.positions.length > 1;
      if (mayHalve) calls.halve();
    }
    service.isolation.release(batch);
    service.markUnavailable(call.instance, failure, error.retryDelayMs);
    return callAgain;
  }

  /** Splits a call that has failed as a whole. With one request for each record, the first has certainly failed. */
  #split(failure: Failure): NextStep {
    const { stage, service, calls } = this.#calling;
    service.trouble = failure;
    if (stage.settings.requestsPer === "record") calls.splitAt(1);
    else if (calls.next.positions.length > 1) calls.halve();
    stage.run.callFailed();
    return callAgain;
  }

  /** Counts an attempt for these records of the next call, and gives each its fate. */
  #decide(failing: readonly number[], call: ServiceCall): NextStep {
    const { stage: { settings, run }, service, batch } = this.#calling;
    countFailures(this.#calling, failing);
    const fates = Object.groupBy(
      failing,
      (at) => this.#fateAt(at, batch.attempts[at]!),
    );
    const { "dead letter": deadLetters = [], retry = [] } = fates;
    this.#planAgain(deadLetters);
    if (failing.length === 0) return callAgain;
    if (deadLetters.length > 0) {
      service.recordsAtFault();
      if (call.model.state === "hung") call.model.recover();
    }
    const attempts = batch.attemptsOf(retry);
    service.recordFailed(attempts >= settings.retry.maxAttempts);
    if (retry.length === 0) return { ...callAgain, deadLetters };
    this.#blocked = retry.find((at) => this.#fateAt(at, Infinity) === "retry");
    run.callFailed();
    const ms = backoffMs(settings.retry, attempts, run.context.ports.random);
    return { ...callAgain, deadLetters, pause: { ms, until: "time" } };
  }

  /**
   * Plans the unfinished records of the next call again. A service can fail a group of records for one of them, so
   * from its last attempt on, a record has a call of its own.
   */
  #planAgain(deadLetters: readonly number[]): void {
    const { stage: { settings }, batch, calls } = this.#calling;
    const ended = new Set(deadLetters);
    const left = calls.take().positions.filter((at) =>
      batch.statuses[at] !== RecordStatus.Done && !ended.has(at)
    );
    batch.setAll(left, RecordStatus.Open);
    const aloneFrom = Math.max(1, settings.retry.maxAttempts - 1);
    const isAlone = (at: number): boolean =>
      batch.attempts[at]! >= aloneFrom && this.#causeAt(at) !== "no outage";
    calls.putApart(left, isAlone);
  }
}
