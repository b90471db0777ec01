/**
 * Handles the failures of a batch whose stage states `on_error`. It finds the record that has failed, and `fateOf`
 * decides. Calls are only ever split, so the records keep their order. With `max_attempts: 2`, if 2 always fails:
 *
 *   1-4 fail, and then 1-2. Neither call says which record has failed, so no attempt counts.
 *   1 passes.
 *   2 fails, and fails again after a pause.
 *   With `dead_letter`, 2 becomes a dead letter, and 3-4 follow. With `block`, 2 is sent until it passes.
 */
import { blame } from "../../../base/blame.ts";
import { type ConveyorError, UnansweredError } from "../../../base/errors.ts";
import { backoffMs } from "../../../base/retry.ts";
import { RecordStatus } from "../calls/lane_batch.ts";
import { type Failure, failureOf } from "../failure.ts";
import { type Symptom, symptomOf } from "../scheduling/symptom.ts";
import { withSizeAdvice, withTimeoutAdvice } from "./call_advice.ts";
import {
  blameByStatus,
  causeOf,
  type FailureCause,
  fateOf,
} from "./error_policy.ts";
import type { CallingBatch } from "./next_call.ts";
import { blockedAt } from "./record_reports.ts";
import {
  callAgain,
  countFailures,
  endUnserved,
  type NextStep,
  nothingTried,
  type Retries,
} from "./retries.ts";
import { sortAnswer } from "./sorted_answer.ts";
import { noteError } from "./stage_errors.ts";
import type { ServiceCall } from "./stage_service.ts";
import { TurnedAway } from "./turned_away.ts";

export class StatedRetries implements Retries {
  readonly #calling: CallingBatch;
  readonly #turnedAway: TurnedAway;
  /** The position of the record that `on_error: block` holds. */
  #blocked: number | undefined;

  constructor(calling: CallingBatch) {
    this.#calling = calling;
    this.#turnedAway = new TurnedAway(calling);
  }

  get blocked(): Failure | undefined {
    const { batch, calls } = this.#calling;
    // A batch that was given up has released its records.
    const isHeld = batch.count > 0 && calls.some((at) => at === this.#blocked);
    return isHeld ? blockedAt(batch, this.#blocked!) : undefined;
  }

  passed(positions: Uint32Array): NextStep {
    const { batch, service } = this.#calling;
    const done = batch.positionsWith(positions, RecordStatus.Done);
    for (const position of done) batch.failures.delete(position);
    this.#turnedAway.passed(positions);
    service.isolation.release(batch);
    return callAgain;
  }

  failed(error: ConveyorError, call: ServiceCall): NextStep {
    const { stage, service, batch, calls } = this.#calling;
    const { model, timed } = call;
    const failure = withTimeoutAdvice(failureOf(error), stage, timed);
    const cause = this.#causeOf(error);
    const symptom = this.#symptomOf(error, call);
    stage.counters.errors++;
    noteError(stage, failureOf(error));
    if (fateOf(cause, 0, stage.settings) === "wait" && symptom !== "cut") {
      return this.#wait(error, failure, symptom, call);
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

  refused(sent: Uint32Array, call: ServiceCall): NextStep {
    const { stage, service, batch, calls } = this.#calling;
    const { positions } = calls.next;
    const { hasPassed, failedForGood, failed, isUnclear } = sortAnswer(
      batch,
      positions,
      sent,
    );
    const failing = [...failedForGood, ...failed].sort((a, b) => a - b);
    for (const at of failing) noteError(stage, batch.failures.get(at)!);
    // A function for whole batches gives its one error to each record.
    const isOfCall = !hasPassed && sent.length > 1 &&
      failed.length === sent.length &&
      failed.some((at) => batch.attempts[at] === 0);
    if (hasPassed || isUnclear || failedForGood.length > 0) {
      service.succeeded(call, positions.length);
    } else if (failed.length > 0) {
      call.model.failed(call.timed, isOfCall ? sent.length : 1);
    } else service.markUnavailable(call.instance, nothingTried);
    this.passed(positions);
    if (!isOfCall) return this.#decide(failing, call);
    this.#planAgain([]);
    return this.#split(batch.failures.get(failed[0]!)!);
  }

  withoutService(): NextStep {
    return endUnserved(this.#calling);
  }

  /** A consumer that leaves says nothing about a record, and neither does a lost connection between two routers. */
  #causeOf(error: ConveyorError): FailureCause {
    const { settings, hasTimeout } = this.#calling.stage;
    const cause = causeOf(error);
    const isGone = !hasTimeout ||
      settings.selector.hosted && error instanceof UnansweredError;
    return cause === "other" && isGone ? "away" : cause;
  }

  /** A symptom sets the size and the pace of later calls, and never the fate of a record. */
  #symptomOf(error: ConveyorError, call: ServiceCall): Symptom | undefined {
    const { settings, hasTimeout } = this.#calling.stage;
    if (!hasTimeout || settings.selector.hosted) return undefined;
    if (call.isLeft) return "timeout";
    return symptomOf(
      error,
      blameByStatus(error),
      call.timed,
      settings.retry.attemptTimeoutMs,
      call.model.size.longestMs,
    );
  }

  #wait(
    error: ConveyorError,
    failure: Failure,
    symptom: Symptom | undefined,
    call: ServiceCall,
  ): NextStep {
    const { stage, service, batch, calls } = this.#calling;
    // A connector has its server's 429 only in its message. The wait for a quota opens no problem.
    const isQuota = stage.settings.callsAnyApi &&
      blame({ message: error.message }) === "quota";
    const hint = isQuota ? "quota" : blameByStatus(error);
    const isBusy = isQuota || symptom === "busy";
    if (isBusy && this.#turnedAway.busy(hint, error, failure, call)) {
      return callAgain;
    }
    // A service that stays busy may still take a smaller call.
    if (symptom === "busy" && calls.next.positions.length > 1) calls.halve();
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
    const fates = Object.groupBy(failing, (at) => {
      const isBad = batch.statuses[at] === RecordStatus.FailedForGood;
      const cause = isBad ? "bad record" : "other";
      return fateOf(cause, batch.attempts[at]!, settings);
    });
    const { "dead letter": deadLetters = [], retry = [] } = fates;
    this.#planAgain(deadLetters);
    if (failing.length === 0) return callAgain;
    if (deadLetters.length > 0) {
      service.recordsAtFault(0, undefined);
      if (call.model.state === "hung") call.model.recover();
    }
    const attempts = batch.attemptsOf(retry);
    service.recordFailed(attempts >= settings.retry.maxAttempts);
    if (retry.length === 0) return { ...callAgain, deadLetters };
    if (settings.onError === "block") this.#blocked = retry[0];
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
    calls.putApart(left, (at) => batch.attempts[at]! >= aloneFrom);
  }
}
