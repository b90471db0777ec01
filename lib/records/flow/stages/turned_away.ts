/**
 * Decides whether a failed call only turned its records away, so that they wait and no attempt counts. After many such
 * failures of the same records, one of them may be the cause, and an inquiry begins.
 */
import { type Blame, namesSize } from "../../../base/blame.ts";
import type { ConveyorError } from "../../../base/errors.ts";
import {
  crashesBeforeInquiry,
  slowFailureMs,
  slowFailureWeight,
  turnedAwayMax,
} from "../../limits.ts";
import { type Failure, ServerFailure } from "../failure.ts";
import { quotaFillMs, usualRefusalsMax } from "../scheduling/quota/limits.ts";
import type { CallingBatch } from "./next_call.ts";
import type { ServiceCall } from "./stage_service.ts";

export class TurnedAway {
  /** The failures in a row. */
  count = 0;
  readonly #calling: CallingBatch;
  /** At a connector or the server of a function, only the calls in a row that begin with this position count. */
  #first: number | undefined;
  /** The last position of the latest call that got "busy", and the time of the first such answer. */
  #refused: { readonly last: number; readonly sinceMs: number } | undefined;
  /** The first position of the refused calls, and since when it waits for a quota to fill. */
  #filling: { readonly first: number; readonly sinceMs: number } | undefined;
  /** The position for which that wait is over. */
  #filled: number | undefined;
  /** Calls that have lost their connection beside other calls, and the last position of the latest. */
  #lost: { readonly count: number; readonly last: number } | undefined;

  constructor(calling: CallingBatch) {
    this.#calling = calling;
  }

  countFrom(position: number): void {
    if (position !== this.#first) this.count = 0;
    this.#first = position;
  }

  /** Notes that records have passed. If all refused ones have, none of them was the cause. */
  passed(positions: Uint32Array): void {
    const { service, stage, batch } = this.#calling;
    const suspect = this.#lost?.last ?? this.#filling?.first;
    if (suspect !== undefined && positions.includes(suspect)) {
      service.isolation.delete(batch);
      this.#lost = this.#filling = undefined;
    }
    if (!this.#refused || !positions.includes(this.#refused.last)) return;
    const nowMs = stage.run.context.ports.clock.monotonicMs();
    service.refusals.passed(this.#refused.sinceMs, nowMs);
    this.reset();
  }

  reset(): void {
    this.count = 0;
    this.#refused = undefined;
  }

  /** Returns true if the records wait for a service that is away. */
  outage(
    blame: Blame,
    error: ConveyorError,
    failure: Failure,
    call: ServiceCall,
  ): boolean {
    if (error instanceof ServerFailure && error.isPlainError) return false;
    const { stage, service } = this.#calling;
    const { retryDelayMs } = error, { startMs, endMs } = call.timed;
    const isSlow = endMs - startMs >= slowFailureMs;
    const weight = error instanceof ServerFailure && isSlow
      ? slowFailureWeight
      : 1;
    const mayBeAway = blame === "unavailable" || call.mayBeOthers ||
      retryDelayMs !== undefined;
    const isAway = blame === "server" ||
      call.mayBeOthers && this.#lostBesideOthers() ||
      !stage.hasTimeout && blame !== "record" ||
      mayBeAway && (this.count += weight) <= turnedAwayMax;
    if (isAway) service.markUnavailable(call.instance, failure, retryDelayMs);
    return isAway;
  }

  /** Returns true if the records wait for a service that is busy. */
  busy(
    blame: Blame,
    { message, retryDelayMs }: ConveyorError,
    failure: Failure,
    { instance, model, timed }: ServiceCall,
  ): boolean {
    const { stage: { settings }, service, calls, batch } = this.#calling;
    const { refusals } = service;
    const { endMs: nowMs } = timed;
    const { sinceMs = nowMs } = this.#refused ?? {};
    this.#refused = { last: calls.next.positions.at(-1)!, sinceMs };
    const isKnown = refusals.meansRecord(message);
    const isUsual = !isKnown && this.count < usualRefusalsMax;
    // A rare UNAVAILABLE is more likely an outage, after which the calls should be as before.
    const isQuota = blame === "quota" || refusals.isPaced(nowMs);
    // A test would take the tokens that a costly record needs.
    const mayFill = isQuota &&
      this.#mayFill(message, nowMs);
    if (isQuota && !isUsual) service.isolation.add(batch);
    if ((isKnown || this.count >= turnedAwayMax) && !mayFill) return false;
    // A connector sizes its own requests.
    const learns = !settings.selector.hosted && (isQuota || !isUsual);
    const excess = learns ? model.refused(timed, this.count) : "pace";
    if (isQuota && excess !== "pace" && retryDelayMs === undefined) return true;
    this.count++;
    const fills = blame === "quota" && mayFill &&
      (retryDelayMs ?? 0) <= quotaFillMs;
    if (fills && !isUsual) refusals.waited(nowMs);
    if (fills) service.quotaFills();
    const isCalm = settings.onUnavailable === "block"
      ? fills || learns && isUsual
      : blame === "quota" && model.failures < usualRefusalsMax;
    if (isCalm && settings.selector.hosted) service.awaitedQuota = failure;
    if (isCalm) model.away(nowMs, retryDelayMs);
    else service.markUnavailable(instance, failure, retryDelayMs);
    return true;
  }

  /** True until the first record of the call was refused for the whole time in which a quota fills, and no other passed. */
  #mayFill(message: string, nowMs: number): boolean {
    const { calls, service: { passedMs, refusals, isolation } } = this.#calling;
    const first = calls.next.positions[0]!;
    if (this.#filling?.first !== first) {
      this.#filling = { first, sinceMs: nowMs };
    }
    if (passedMs === undefined || this.#filled === first) return false;
    const isKnown = refusals.meansRecord(message);
    if (isKnown && namesSize(message)) return false;
    // A quota has the same words for a costly record as for a bad one. So the wait stays whole, but records share it.
    // An open call may just have taken the tokens.
    const fromMs = isKnown && isolation.calls === 0
      ? passedMs
      : Math.max(this.#filling.sinceMs, passedMs);
    if (nowMs < fromMs + quotaFillMs) return true;
    this.#filled = first;
    return false;
  }

  /** Returns false if the call was alone in its stage already. Only another stage can then share the blame. */
  #lostBesideOthers(): boolean {
    const { service: { isolation }, calls, batch } = this.#calling;
    if (isolation.has(batch)) return false;
    const count = (this.#lost?.count ?? 0) + 1;
    this.#lost = { count, last: calls.next.positions.at(-1)! };
    if (count >= crashesBeforeInquiry) isolation.add(batch);
    return true;
  }
}
