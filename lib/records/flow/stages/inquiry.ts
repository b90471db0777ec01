// Pure: no I/O, no clock, no randomness.
/**
 * Finds out whether the failing records of a batch or their service are at fault. The suspects are the records of the
 * next call. Another record is sent before them, alone and to the same instance. If possible it has another key, as
 * records with the same key keep their order. Otherwise it is the record behind the suspect. If that one passes, the
 * suspect is not sent again. An outage may just have ended, so it gets one more call if it has no key and cannot
 * overwrite the other. See `allowsLate`.
 *
 * If the other records fail too, the round ends and all records wait.
 *
 * If the suspect got "busy", a test can pass only because it took the next token of a quota. So the suspect goes
 * first in each round, two tests must pass, and after each the suspect has the quota to itself for a while.
 *
 * If the suspect crashes its replica, the test goes first as soon as any replica takes calls.
 */
import type { Blame } from "../../../base/blame.ts";
import {
  crashesBeforeInquiry,
  givenUpInARowMax,
  proofMs,
  quotaProofs,
  slowFailureMs,
  suspectFirstRounds,
} from "../../limits.ts";
import { quotaKnownMs } from "../scheduling/limits.ts";
import { quotaFillMs } from "../scheduling/quota/limits.ts";
import type { Pass } from "../scheduling/replica_model.ts";
import type { Symptom } from "../scheduling/symptom.ts";
import type { Held } from "./target_keys.ts";
import {
  noTestRecords,
  type TestRecords,
  testRecords,
  waitSharers,
} from "./test_records.ts";
import type { CallQueue } from "./call_queue.ts";
import {
  checkTransition,
  type InquiryRound,
  type InquiryState,
  isTest,
  type LastFailure,
  type Testing,
} from "./inquiry_state.ts";
import { judge } from "./dead_letter_decision.ts";
import { type LaneBatch, RecordStatus } from "../calls/lane_batch.ts";

/** A call in which all records failed. */
export interface FailedCall {
  readonly hint: Blame;
  /** True if the connection was lost while this was its only call. */
  readonly isCrash?: boolean;
  readonly symptom?: Symptom | undefined;
  /** True if the service may get the records in any order. Later ones can then have passed already. */
  readonly isUnordered?: boolean;
  readonly passedBehind?: (position: number) => Held | undefined;
  readonly isSink?: boolean;
  /** True if the service answered the call, with a failure for each record. */
  readonly isRefusal: boolean;
  readonly instanceId: string;
  readonly startMs: number;
  readonly nowMs: number;
  /** The last call in which other records passed at the instance, at the start of this call. */
  readonly lastPass: Pass | undefined;
  /** When the latest call of the stage has passed, and the latest one with records that had got "busy". */
  readonly passedMs?: number | undefined;
  readonly quotaShownMs?: number;
  /** True if a slow quota explains the refusal so far. A test could take its next token. */
  readonly expectsToken?: boolean;
  /** The limit for attempts of a record. */
  readonly attemptsMax: number;
  /** Records that wait in all lanes of the stage. */
  readonly waiting: number;
  /** Waiting records that failed while a later record of the same call passed. */
  readonly overtaken: number;
  readonly areReplayed: boolean;
  readonly isConnector: boolean;
  readonly isFunction?: boolean;
  readonly overwrites: boolean;
  /** Dead letters of the stage without proof since its last success. */
  readonly unproven: number;
}

/** What the batch does next. */
export type Step =
  | { readonly kind: "send" }
  /** Sends after a pause, whose length depends on the failed attempts. */
  | { readonly kind: "pause"; readonly attempts: number }
  /** Treats the service as unavailable, for this many rounds. */
  | { readonly kind: "wait"; readonly rounds: number }
  /** Makes these records dead letters. No call is planned for them. */
  | {
    readonly kind: "dead letters";
    readonly positions: Uint32Array;
    readonly isProven: boolean;
    /** True if the only proof is that a successor has passed. The records were not sent again. */
    readonly isOvertaken?: boolean;
  };

const send: Step = { kind: "send" };
const retrying: InquiryState = { kind: "retrying" };

export class Inquiry {
  readonly #batch: LaneBatch;
  readonly #calls: CallQueue;
  readonly #takeMore: () => boolean;
  /** The last failure of each record, by position. A tested record can be a suspect later. */
  readonly #failures: Map<number, LastFailure> = new Map();
  #state: InquiryState = retrying;
  /** The latest round. */
  #round: InquiryRound = {
    suspects: new Uint32Array(0),
    isOfQuota: false,
    isUnordered: false,
    mayBeLate: false,
    mayShareWait: true,
    failures: [],
  };
  /** The number of rounds in which no record has passed, and the start of the first. */
  #rounds = 0;
  #firstRoundMs = 0;
  /** The suspect whose successor has passed. */
  #late: number | undefined;
  /** The latest suspect, and how often in a row it has crashed its replica. */
  #crashes = { position: -1, count: 0 };
  /** Calls that the suspects still get before the next test. */
  #ownTurns = 0;
  /** True if the next call has waited for the `rate` or the pace of the stage. A proof may then be older. */
  wasHeldBack = false;

  /** `takeMore` adds waiting records of the lane to the batch. It returns false if there are none. */
  constructor(batch: LaneBatch, calls: CallQueue, takeMore: () => boolean) {
    this.#batch = batch;
    this.#calls = calls;
    this.#takeMore = takeMore;
  }

  /** The instance that must get the next call. Undefined if any instance can. */
  get instanceId(): string | undefined {
    return this.#state.kind === "retrying" ? undefined : this.#state.instanceId;
  }

  /** The finished record that the next call repeats. */
  get witness(): Held | undefined {
    return this.#state.kind === "witnessing" ? this.#state.witness : undefined;
  }

  /** True if the latest suspects got "busy". */
  get isOfQuota(): boolean {
    return this.#round.isOfQuota;
  }

  /** The position in the next call, if it is a suspect whose successor has passed. */
  get late(): number | undefined {
    return this.#state.kind === "testing" ? undefined : this.#late;
  }

  /** True if the next call tests the service with another record than the suspects. */
  get isTesting(): boolean {
    return isTest(this.#state);
  }

  /** True if the next call is a test that waits for no quota, as a record of this round has waited in vain. */
  get testsQuota(): boolean {
    return this.#state.kind === "testing" &&
      this.#round.failures.some(({ refusedMs }) => refusedMs !== undefined);
  }

  /** True if a planned record has got "busy" right before a test passed. */
  get hasMoreRefused(): boolean {
    return this.isOfQuota && this.#calls.some((at) => this.#hasProof(at));
  }

  get isOfCrash(): boolean {
    return this.#crashes.count >= crashesBeforeInquiry;
  }

  /** False if the next test could overtake a good suspect for good, merely because a pause has ended. */
  get mayDelayTests(): boolean {
    return this.#state.kind !== "testing" ||
      this.#overtakenBy(this.#state.position).length === 0;
  }

  /** Notes the instance of the next call. The suspects follow their test there. */
  calls(instanceId: string): void {
    if (this.isTesting) this.#moveTo(instanceId);
  }

  /** Notes that the instance takes no calls. If the suspect has crashed it, the test goes first at any other. */
  lostInstance(): void {
    if (this.isOfCrash) return this.#moveTo(undefined);
    // The test can be the cause, so the next round must not be the same.
    const rounds = this.isTesting && !this.isOfQuota ? this.#rounds + 1 : 0;
    this.end();
    this.#rounds = rounds;
  }

  witnessed(hasPassed: boolean): Step {
    return hasPassed ? this.#proved([]) : this.#wait();
  }

  /** Ends the inquiry, as there are no suspects or their instance is gone. */
  end(): void {
    if (this.#state.kind === "testing") this.#calls.pushBack();
    this.#enter(retrying);
    this.#late = undefined;
    this.#rounds = this.#ownTurns = 0;
    this.wasHeldBack = false;
  }

  /** Handles a successful call, which was removed from the queue. */
  passed(): Step {
    if (this.#state.kind !== "testing") {
      // The suspects were good, so their tests have passed by chance.
      if (this.instanceId || this.#rounds > 0) {
        for (const failure of this.#failures.values()) failure.proofs = 0;
      }
      this.end();
      return send;
    }
    const { position: tested, others } = this.#state;
    if (this.#round.mayBeLate && this.#isOvertakenBy(tested)) {
      this.#late = this.#round.suspects[0];
    }
    const overtaken = new Set(this.#overtakenBy(tested));
    if (overtaken.size === 0) return this.#proved(others);
    if (!this.isOfQuota) this.#countProof();
    // The test has left the queue, so `end` must not put it back.
    this.#enter(retrying);
    this.#calls.takeOut((at) => overtaken.has(at));
    this.end();
    return {
      kind: "dead letters",
      positions: Uint32Array.from(overtaken),
      isProven: true,
      isOvertaken: true,
    };
  }

  /** Handles a failed call. It has one record, or several that failed while later records passed. */
  failed(call: FailedCall): Step {
    const { positions } = this.#calls.next;
    if (this.#state.kind === "testing") {
      return this.#testFailed(this.#state, call);
    }
    const { instanceId, attemptsMax, symptom, quotaShownMs = -Infinity } = call;
    this.#round = {
      suspects: positions,
      isOfQuota: symptom === "busy",
      isUnordered: call.isUnordered === true,
      mayBeLate: allowsLate(call) && !this.#batch.hasKey(positions[0]!),
      mayShareWait: call.nowMs - quotaShownMs >= quotaKnownMs,
      lastPass: call.lastPass,
      failures: [],
    };
    if (this.#rounds === 0) this.#firstRoundMs = call.startMs;
    this.#countCrash(positions[0]!, call);
    if (this.isOfQuota && this.#ownTurns-- > 0) {
      return { kind: "pause", attempts: 1 };
    }
    // The refusals before an inquiry were attempts enough.
    const attempts = this.isOfQuota
      ? attemptsMax
      : this.#batch.attemptsOf(positions);
    const tests = attempts < attemptsMax - 1
      ? noTestRecords
      : this.#lookForOthers(call);
    const isProven = call.areReplayed || this.#isProven(call) ||
      this.#wasProven(call);
    this.wasHeldBack = false;
    for (const position of positions) this.#noteFailure(position, call);
    const verdict = judge({ ...call, attempts, isProven, others: tests.kind });
    switch (verdict) {
      case "again":
        return { kind: "pause", attempts };
      case "test":
        this.#test(instanceId, tests.positions);
        return attempts < attemptsMax ||
            this.#yieldsToken(tests.positions[0]!, call)
          ? { kind: "pause", attempts }
          : send;
      case "wait":
        return this.#endRound(call);
      case "dead letter":
        return this.#giveUp(attemptsMax, isProven || call.hint === "record");
      default:
        return verdict satisfies never;
    }
  }

  #enter(state: InquiryState): void {
    checkTransition(this.#state, state, this.#round);
    this.#state = state;
  }

  #moveTo(instanceId: string | undefined): void {
    if (this.#state.kind === "retrying") return;
    this.#state = { ...this.#state, instanceId };
  }

  /** One passed test is proof for all records that have failed in its round. */
  #countProof(): void {
    for (const failure of this.#round.failures) failure.proofs++;
  }

  /** A bad record can use up each token itself. So after many rounds, a test that does no harm waits for one too. */
  #yieldsToken(test: number, { isSink }: FailedCall): boolean {
    return this.isOfQuota && this.#rounds >= suspectFirstRounds &&
      this.mayDelayTests && !(isSink && this.#isOvertakenBy(test));
  }

  /** The longer tests have failed, the rarer the tokens of a quota can be. */
  #proved(untested: readonly number[]): Step {
    const { instanceId } = this;
    this.#enter({ kind: "confirming", instanceId });
    this.#countProof();
    if (!this.isOfQuota) return send;
    this.#ownTurns = 2 * this.#rounds;
    const { proofs } = this.#round.failures[0]!;
    const others = proofs === quotaProofs
      ? waitSharers(this.#batch, this.#calls, this.#round, this.#takeMore)
      : untested;
    const goesOn = this.#round.mayShareWait && proofs >= quotaProofs &&
      others.length > 0 &&
      others.every((at) => this.#overtakenBy(at).length === 0);
    if (!goesOn) return { kind: "pause", attempts: 1 };
    // If the good records pass now, the refused ones can share one wait for the quota.
    this.#test(instanceId, others);
    return send;
  }

  /** True if another record was sent after the last failure and passed recently. This proves that the service works. */
  #isProven(call: FailedCall): boolean {
    const { instanceId, startMs, lastPass } = call;
    const last = this.#failures.get(this.#calls.next.positions[0]!);
    if (!last) return false;
    if (this.isOfQuota) {
      return last.proofs >= quotaProofs || outlastsQuota(last, call);
    }
    // The test of a function can pass without a request, and a crash can be that of another call.
    if (last.proofs > 0 && !call.isFunction && !this.isOfCrash) return true;
    if (!lastPass || lastPass.startMs < last.ms) return false;
    // A replica can have a new id after its crash.
    if (this.isOfCrash) return true;
    return last.instanceId === instanceId &&
      (this.wasHeldBack || lastPass.endMs >= startMs - proofMs);
  }

  #hasProof(position: number): boolean {
    return (this.#failures.get(position)?.proofs ?? 0) > 0;
  }

  #countCrash(position: number, { isCrash }: FailedCall): void {
    const before = this.#crashes.position === position
      ? this.#crashes.count
      : 0;
    this.#crashes = { position, count: isCrash ? before + 1 : 0 };
  }

  /**
   * True if the service still refuses suspects that it has refused beside good records, and nearly all waiting records
   * are like them. The earlier proof counts then, as the stage may have no good record left for a new one.
   */
  #wasProven({ isRefusal, waiting, overtaken }: FailedCall): boolean {
    return isRefusal && waiting - overtaken <= givenUpInARowMax &&
      this.#calls.next.positions.every((at) => this.#batch.overtaken.has(at));
  }

  #noteFailure(position: number, call: FailedCall): void {
    const { instanceId, nowMs: ms, symptom } = call;
    const last = this.#failures.get(position);
    const refusedMs = symptom === "busy" ? refusedSince(last, call) : undefined;
    const failure = { instanceId, ms, refusedMs, proofs: last?.proofs ?? 0 };
    this.#failures.set(position, failure);
    this.#round.failures.push(failure);
  }

  /** Chooses the records to test in this round. */
  #lookForOthers(call: FailedCall): TestRecords {
    const { waiting, startMs, nowMs, hint, isConnector, isFunction } = call;
    const isSlow = nowMs - startMs >= slowFailureMs;
    // An outage often ends during a slow call. A successor would then overtake a good record.
    const keepsOrder = (hint === "unavailable" || this.isOfQuota) &&
      (isFunction || call.expectsToken && !isConnector
        ? !this.#round.mayBeLate
        : isSlow || isConnector && !this.#round.mayBeLate);
    return testRecords(this.#calls, {
      number: this.#rounds,
      keyOf: (position) => this.#keyOf(position),
      takeMore: this.#takeMore,
      waiting,
      keepsOrder,
      testsFew: isSlow || this.isOfQuota && !this.#round.mayBeLate,
      failingMs: nowMs - this.#firstRoundMs,
      callMs: nowMs - startMs,
      mayBeLost: (at) =>
        this.#batch.hasKey(at) && !this.#batch.overtaken.has(at),
      mayReorder: this.isOfQuota && this.#round.mayBeLate,
      isOfQuota: this.isOfQuota,
      isUnordered: this.#round.isUnordered,
    });
  }

  /** Records with the same number keep their order. */
  #keyOf(position: number): number {
    return this.#round.isUnordered ? position : this.#batch.orderHash(position);
  }

  /** Plans a call for the first of these records. */
  #test(instanceId: string | undefined, records: readonly number[]): void {
    const position = records[0]!;
    const others = records.slice(1);
    this.#enter({ kind: "testing", instanceId, position, others });
    this.#calls.pull(position);
  }

  /** Handles the failure of a tested record. Tests the next one or ends the round. */
  #testFailed({ position, others }: Testing, call: FailedCall): Step {
    this.#noteFailure(position, call);
    this.#calls.pushBack();
    this.#enter(retrying);
    if (others.length === 0) return this.#endRound(call);
    this.#test(call.instanceId, others);
    return send;
  }

  /**
   * Ends a round in which no record passed. A few records become dead letters. Otherwise the service counts as
   * unavailable.
   */
  #endRound(call: FailedCall): Step {
    const attempts = this.#batch.attemptsOf(this.#calls.next.positions);
    const verdict = judge({
      ...call,
      attempts,
      isProven: false,
      others: "none",
    });
    if (verdict === "dead letter") return this.#giveUp(call.attemptsMax, false);
    // A service that gets its records in order can keep state, which a repeat would spoil.
    if (!this.#round.isUnordered) return this.#wait();
    const witness = call.passedBehind?.(this.#calls.next.positions[0]!);
    if (!witness) return this.#wait();
    this.#enter({ kind: "witnessing", instanceId: call.instanceId, witness });
    return send;
  }

  #wait(): Step {
    this.#enter(retrying);
    return { kind: "wait", rounds: ++this.#rounds };
  }

  /** The records that must not be sent once this test has passed. A long round has tested those before it in vain. */
  #overtakenBy(test: number): number[] {
    const { overtaken, statuses } = this.#batch;
    const isLost = !this.#round.mayBeLate && this.#isOvertakenBy(test);
    const suspects = isLost ? [...this.#round.suspects] : [];
    const isRefused = statuses[test] === RecordStatus.FailedForGood;
    if (isRefused || !this.#batch.hasKey(test)) return suspects;
    return suspects.concat(
      this.#calls.rest.filter((at) =>
        at < test && !overtaken.has(at) && this.#keyOf(at) === this.#keyOf(test)
      ),
    );
  }

  /** True if the record that has passed is a later one with the key of the one suspect. */
  #isOvertakenBy(position: number): boolean {
    const [suspect] = this.#round.suspects;
    return this.#round.suspects.length === 1 &&
      !this.#batch.overtaken.has(suspect!) &&
      this.#keyOf(position) === this.#keyOf(suspect!);
  }

  /** Makes the suspects without attempts left dead letters. */
  #giveUp(attemptsMax: number, isProven: boolean): Step {
    const { positions } = this.#calls.take();
    const { attempts, statuses } = this.#batch;
    const isOver = (at: number): boolean =>
      this.isOfQuota || attempts[at]! >= attemptsMax;
    const left = positions.filter((position) => !isOver(position));
    if (left.length > 0) this.#calls.put(left);
    for (const position of left) statuses[position] = RecordStatus.Open;
    this.end();
    return {
      kind: "dead letters",
      positions: positions.filter(isOver),
      isProven,
    };
  }
}

/** A refused record that passes shows a quota, which also explains the earlier refusals of other records. */
function refusedSince(last: LastFailure | undefined, call: FailedCall): number {
  const { nowMs, quotaShownMs = -Infinity } = call;
  const { refusedMs = nowMs, proofs = 0 } = last ?? {};
  return proofs > 0 || quotaShownMs < refusedMs ? refusedMs : nowMs;
}

/**
 * At the end of a file, no good record may be left for two tests. Then it is enough that any record has passed in
 * place of the suspect, if the quota has since been unused for twice as long as that record can have waited.
 */
function outlastsQuota(last: LastFailure, call: FailedCall): boolean {
  const { lastPass, nowMs, passedMs = nowMs } = call;
  const refusedMs = refusedSince(last, call);
  if (!lastPass || lastPass.startMs < refusedMs) return false;
  return nowMs - passedMs >= 2 * (quotaFillMs + passedMs - refusedMs);
}

/** True if a suspect without a key is sent again after its successor has passed. */
function allowsLate(call: FailedCall): boolean {
  if (call.isFunction) return true;
  if (call.overwrites) return false;
  if (call.isConnector) return true;
  return !call.isSink || call.symptom === "busy" && call.hint !== "unavailable";
}
