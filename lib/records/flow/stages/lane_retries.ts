/**
 * Decides what happens after a failed call or refused records. Records are sent again, wait for the service, or
 * become dead letters. `Inquiry` finds out who is at fault. A batch has no LaneRetries until a call fails.
 */
import type { CallQueue } from "./call_queue.ts";
import {
  type Failure,
  failureOf,
  ServerFailure,
  unreadableAnswer,
} from "../failure.ts";
import { type Hint, hintOf } from "./dead_letter_decision.ts";
import {
  type FailedCall,
  Inquiry,
  sortAnswer,
  type SortedAnswer,
  type Step,
} from "./inquiry.ts";
import { type LaneBatch, RecordStatus } from "../calls/lane_batch.ts";
import type { ServedKind } from "../ports.ts";
import { backoffMs } from "../../../base/retry.ts";
import type { ConveyorError } from "../../../base/errors.ts";
import {
  slowFailureMs,
  slowFailureWeight,
  turnedAwayMax,
} from "../../limits.ts";
import {
  noteOvertaken,
  stoppedAt,
  waitingAt,
  warnOfLate,
} from "./record_reports.ts";
import type { StageScope } from "./stage_scope.ts";
import type { EndedCall, StageService } from "./stage_service.ts";

/** The data of a stage that these decisions need. */
export interface RetryingStage extends StageScope {
  /** Records that no service has processed yet. */
  readonly unfinished: number;
  /** Unfinished records that failed while a later record of the same call passed. */
  readonly overtaken: number;
}

/** The wait before the next call, and what can end it earlier. */
export interface Pause {
  readonly ms: number;
  readonly until: "time" | "instance is back" | "service is back";
}

/** What the lane does before its next call. Records are given by position. */
export interface NextStep {
  readonly deadLetters: Iterable<number>;
  /** Records that end here, as the stage continues without its service. */
  readonly dropped: Uint32Array;
  readonly pause: Pause | undefined;
}

const none = new Uint32Array(0);
const nextCall: NextStep = {
  deadLetters: none,
  dropped: none,
  pause: undefined,
};
const noPause: Pause = { ms: 0, until: "time" };
const nothingTried: Failure = {
  code: "UNAVAILABLE",
  message: "the service tried none of the records",
};

export class LaneRetries<Kind extends ServedKind> {
  readonly #stage: RetryingStage;
  readonly #service: StageService<Kind>;
  readonly #batch: LaneBatch;
  readonly #calls: CallQueue;
  readonly #inquiry: Inquiry;
  /** Calls that failed as if the service was unavailable. */
  #turnedAway = 0;
  /** At a connector or the server of a function, only the calls in a row that begin with this position are counted. */
  #firstPosition: number | undefined;

  /** `takeMore` adds waiting records of the lane to the batch. It returns false if there are none. */
  constructor(
    stage: RetryingStage,
    service: StageService<Kind>,
    batch: LaneBatch,
    calls: CallQueue,
    takeMore: () => boolean,
  ) {
    this.#stage = stage;
    this.#service = service;
    this.#batch = batch;
    this.#calls = calls;
    this.#inquiry = new Inquiry(batch, calls, takeMore);
  }

  /** The instance that must get the next call. Undefined if any instance can. */
  get instanceId(): string | undefined {
    return this.#inquiry.instanceId;
  }

  /** Allows any instance for the next call, as the tested instance or the suspects are gone. */
  endInquiry(): void {
    this.#inquiry.end();
  }

  /** Handles a successful call, which was removed from the queue. */
  passed(): NextStep {
    const { late } = this.#inquiry;
    if (late !== undefined && this.#isConnector) {
      warnOfLate(this.#stage, this.#batch, late);
    }
    return this.#follow(this.#inquiry.passed());
  }

  /** Handles a failed call. If `mayBeOthers` is true, another call can be the cause. */
  failed(
    error: ConveyorError,
    call: EndedCall<Kind>,
    mayBeOthers: boolean,
  ): NextStep {
    const { positions } = this.#calls.next;
    const hint = hintOf(error);
    const isOfServer = error instanceof ServerFailure;
    if (this.#isConnector || isOfServer) this.#countFrom(positions[0]!);
    const failure = this.#isConnector
      ? this.#connectorFailure(error, hint)
      : failureOf(error);
    const { retryDelayMs } = error;
    const { clock } = this.#stage.run.context.ports;
    const isSlow = clock.monotonicMs() - call.startMs >= slowFailureMs;
    const weight = isOfServer && isSlow ? slowFailureWeight : 1;
    const isAway = hint === "service" ||
      !this.#stage.hasTimeout && hint !== "record" ||
      (hint === "unavailable" || mayBeOthers || retryDelayMs !== undefined) &&
        (this.#turnedAway += weight) <= turnedAwayMax;
    this.#stage.counters.errors++;
    if (isAway) {
      this.#service.markUnavailable(call.instance, failure, retryDelayMs);
      return nextCall;
    }
    if (positions.length > 1) return this.#halve(failure, call, isOfServer);
    this.#batch.failures.set(positions[0]!, failureOf(error));
    if (this.#stage.settings.stopsAtFailure) {
      return this.#stopAt(positions[0]!, call);
    }
    const hasNoProof = isOfServer && !error.servesOthers;
    const lastPass = hasNoProof ? undefined : call.lastPass;
    return this.#failedAlone(
      { hint, isRefusal: false },
      { ...call, lastPass },
      failure,
    );
  }

  /** Handles an answer that cannot be read, or that reports a failure of the whole call. */
  unreadable(error: unknown, call: EndedCall<Kind>): NextStep {
    return this.failed(unreadableAnswer(error), call, false);
  }

  /** Handles an answer for some of the records. The others are sent again, which does not count as an attempt. */
  notAllTaken(left: Failure, { instance }: EndedCall<Kind>): NextStep {
    const { positions } = this.#calls.take();
    const refused = this.#batch.positionsWith(
      positions,
      RecordStatus.FailedForGood,
    );
    this.#countFailures(refused);
    this.#calls.put(this.#batch.positionsWith(positions, RecordStatus.Open));
    this.#stage.counters.errors++;
    this.#service.markUnavailable(instance, left);
    return { ...nextCall, deadLetters: refused };
  }

  /**
   * Handles an answer in which records failed or were not tried. `sent` are the positions that were in the request.
   */
  refused(sent: Uint32Array, call: EndedCall<Kind>): NextStep {
    const batch = this.#batch;
    const { positions } = this.#calls.next;
    const sorted = sortAnswer(batch, positions, sent);
    const { hasPassed, failedForGood, failed, notTried } = sorted;
    if (this.#stage.settings.stopsAtFailure) return this.#keepAll(sorted, call);
    if (!hasPassed && failedForGood.length === 0 && !sorted.isUnclear) {
      return this.#nonePassed(sorted, call);
    }
    this.#service.succeeded(call, positions.length);
    this.#calls.take();
    const step = this.#inquiry.passed();
    const { maxAttempts } = this.#stage.settings.retry;
    const isOver = (position: number): boolean =>
      hasPassed && batch.attempts[position]! >= maxAttempts;
    this.#countFailures(
      hasPassed ? [...failedForGood, ...failed] : failedForGood,
    );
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

  /**
   * Handles a call without a service. The lane waits, or the stage continues without the service if it is set up so.
   */
  withoutService(pause: Pause): NextStep {
    if (!this.#continuesWithout) return { ...nextCall, pause };
    this.#inquiry.end();
    const { positions } = this.#calls.take();
    if (this.#stage.settings.onUnavailable !== "dead_letter") {
      return { ...nextCall, dropped: positions };
    }
    const failure = this.#service.trouble!;
    for (const position of positions) {
      this.#batch.failures.set(position, failure);
    }
    return { ...nextCall, deadLetters: positions };
  }

  /**
   * Handles an answer in which no record passed. The records count as failed only if one was tried alone, or if
   * others have passed before.
   */
  #nonePassed(
    { failed, notTried }: SortedAnswer,
    call: EndedCall<Kind>,
  ): NextStep {
    const batch = this.#batch;
    const calls = this.#calls;
    // A lookup has finished the records whose answer was in its cache.
    calls.takeOut((at) => batch.statuses[at] === RecordStatus.Done);
    batch.setAll(calls.next.positions, RecordStatus.Open);
    if (failed.length === 0) {
      this.#service.markUnavailable(call.instance, nothingTried);
      return nextCall;
    }
    const areKnown = failed.length === 1 ||
      failed.every((position) => batch.overtaken.has(position));
    if (!areKnown) return this.#halve(batch.failures.get(failed[0]!)!, call);
    calls.take();
    if (notTried.length > 0) calls.put(Uint32Array.from(notTried));
    calls.put(Uint32Array.from(failed));
    return this.#failedAlone(
      { hint: "either", isRefusal: true },
      call,
      batch.failures.get(failed[0]!)!,
    );
  }

  /** Sends all records again that have not passed, in their order. */
  #keepAll(
    { hasPassed, failedForGood, failed, notTried }: SortedAnswer,
    call: EndedCall<Kind>,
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
    return nextCall;
  }

  /** Shows the failed record in the status. The next call comes after a pause, as in an outage. */
  #stopAt(position: number, { instance }: EndedCall<Kind>): NextStep {
    this.#countFailures([position]);
    this.#service.markUnavailable(instance, stoppedAt(this.#batch, position));
    this.#stage.run.callFailed();
    return nextCall;
  }

  /** Splits a failed call, as it is unknown which record failed or whether the service did. With `isFirst`, the first failed. */
  #halve(failure: Failure, call: EndedCall<Kind>, isFirst = false): NextStep {
    this.#inquiry.end();
    const records = isFirst ? 1 : this.#calls.next.positions.length;
    this.#service.markFailing(call.instance, failure, records);
    if (this.#continuesWithout) return this.withoutService(noPause);
    if (isFirst) this.#calls.splitAt(1);
    else this.#calls.halve();
    this.#stage.run.callFailed();
    return nextCall;
  }

  /** Handles records that certainly failed. */
  #failedAlone(
    how: Pick<FailedCall, "hint" | "isRefusal">,
    { instance, startMs, lastPass }: EndedCall<Kind>,
    failure: Failure,
  ): NextStep {
    const { run, settings, unfinished, overtaken } = this.#stage;
    const { positions } = this.#calls.next;
    // An instance that was tested must get its result in any case, or it is never called again.
    this.#service.markFailing(instance, failure, 1);
    if (this.#continuesWithout) return this.withoutService(noPause);
    this.#countFailures(positions);
    const step = this.#inquiry.failed({
      ...how,
      instanceId: instance.id,
      startMs,
      nowMs: run.context.ports.clock.monotonicMs(),
      lastPass,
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
    if (step.kind === "wait") this.#service.markAtFault(failure);
    const next = this.#follow(step);
    run.callFailed();
    return next;
  }

  #countFrom(position: number): void {
    if (this.#inquiry.instanceId !== undefined) return;
    if (position !== this.#firstPosition) this.#turnedAway = 0;
    this.#firstPosition = position;
  }

  /** If one record gets no answer again and again, the status names it. */
  #connectorFailure(error: ConveyorError, hint: Hint): Failure {
    const { positions } = this.#calls.next;
    const isNamed = hint === "unavailable" && positions.length === 1 &&
      this.#turnedAway > 0;
    return isNamed
      ? waitingAt(this.#batch, this.#firstPosition!, failureOf(error))
      : failureOf(error);
  }

  get #isConnector(): boolean {
    return this.#stage.settings.selector.hosted?.kind === "connector";
  }

  /** True if the service is unavailable and the stage continues without it. */
  get #continuesWithout(): boolean {
    return this.#service.unavailable &&
      this.#stage.settings.onUnavailable !== "block";
  }

  #countFailures(positions: Iterable<number>): void {
    const { attempts, firstFailureMs } = this.#batch;
    const { run, counters } = this.#stage;
    for (const position of positions) {
      if (!firstFailureMs.has(position)) {
        firstFailureMs.set(position, run.context.ports.clock.nowMs());
      }
      attempts[position] = Math.min(attempts[position]! + 1, 0xffff);
      counters.errors++;
    }
  }

  #follow(step: Step): NextStep {
    switch (step.kind) {
      case "send":
        return nextCall;
      case "pause":
        return { ...nextCall, pause: this.#pauseAfter(step.attempts) };
      case "wait": {
        const { ms } = this.#pauseAfter(step.rounds);
        return this.withoutService({ ms, until: "service is back" });
      }
      case "dead letters":
        this.#service.recordsAtFault(step.isProven ? 0 : step.positions.length);
        if (step.isOvertaken && this.#isConnector) {
          noteOvertaken(this.#batch, step.positions[0]!);
        }
        // The other records may pass without the bad ones.
        this.#calls.join();
        return { ...nextCall, deadLetters: step.positions };
      default:
        return step satisfies never;
    }
  }

  #pauseAfter(attempts: number): Pause {
    const { settings: { retry }, run } = this.#stage;
    const ms = backoffMs(retry, attempts, run.context.ports.random);
    return { ms, until: "time" };
  }
}
