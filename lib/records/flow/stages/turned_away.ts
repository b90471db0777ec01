/**
 * Decides whether a failed call only turned its records away, so that they wait and no attempt counts. After many such
 * failures of the same records, one of them may be the cause, and an inquiry begins.
 */
import { Code, type ConveyorError } from "../../../base/errors.ts";
import {
  slowFailureMs,
  slowFailureWeight,
  turnedAwayMax,
} from "../../limits.ts";
import { type Failure, ServerFailure } from "../failure.ts";
import { quotaFillMs } from "../scheduling/limits.ts";
import { usualRefusalsMax } from "../scheduling/quota/limits.ts";
import { namesQuota } from "../scheduling/symptom.ts";
import { hintOf } from "./dead_letter_decision.ts";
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
  #stuck: { readonly first: number; readonly sinceMs: number } | undefined;

  constructor(calling: CallingBatch) {
    this.#calling = calling;
  }

  countFrom(position: number): void {
    if (position !== this.#first) this.count = 0;
    this.#first = position;
  }

  /** Notes that records have passed. If all refused ones have, none of them was the cause. */
  passed(positions: Uint32Array): void {
    if (!this.#refused || !positions.includes(this.#refused.last)) return;
    const { service, stage } = this.#calling;
    const nowMs = stage.run.context.ports.clock.monotonicMs();
    service.refusals.passed(this.#refused.sinceMs, nowMs);
    this.reset();
  }

  reset(): void {
    this.count = 0;
    this.#refused = undefined;
  }

  /** Returns true if the records wait for a service that is away. */
  outage(error: ConveyorError, failure: Failure, call: ServiceCall): boolean {
    const { stage, service } = this.#calling, hint = hintOf(error);
    const { retryDelayMs } = error, { startMs, endMs } = call.timed;
    const isSlow = endMs - startMs >= slowFailureMs;
    const weight = error instanceof ServerFailure && isSlow
      ? slowFailureWeight
      : 1;
    const mayBeAway = hint === "unavailable" || call.mayBeOthers ||
      retryDelayMs !== undefined;
    const isAway = hint === "service" ||
      !stage.hasTimeout && hint !== "record" ||
      mayBeAway && (this.count += weight) <= turnedAwayMax;
    if (isAway) service.markUnavailable(call.instance, failure, retryDelayMs);
    return isAway;
  }

  /** Returns true if the records wait for a service that is busy. With `isTest`, they test the service for suspects that got "busy". */
  busy(
    error: ConveyorError,
    failure: Failure,
    { instance, model, timed }: ServiceCall,
    isTest: boolean,
  ): boolean {
    if (isTest) return false;
    const { stage: { settings }, service, calls } = this.#calling;
    const { refusals } = service, { endMs: nowMs } = timed;
    const { sinceMs = nowMs } = this.#refused ?? {};
    this.#refused = { last: calls.next.positions.at(-1)!, sinceMs };
    const { retryDelayMs } = error, isUsual = this.count < usualRefusalsMax;
    const isExhausted = error.code === Code.ResourceExhausted;
    const stuckMs = this.#stuckMs(isUsual, nowMs);
    // A test would take the tokens that a costly record needs.
    const mayFill = stuckMs < quotaFillMs &&
      (namesQuota(error) || isExhausted && refusals.mayHaveQuota(nowMs));
    if (this.count >= refusals.patience && !mayFill) return false;
    // A rare UNAVAILABLE is more likely an outage, after which the calls should be as before.
    const isQuota = isExhausted || mayFill || refusals.isPaced(nowMs);
    const excess = isQuota || !isUsual
      ? model.refused(timed, this.count)
      : "pace";
    if (isQuota && excess !== "pace" && retryDelayMs === undefined) return true;
    this.count++;
    const fills = mayFill && model.lastPass !== undefined;
    if (fills && !isUsual) refusals.waited(nowMs);
    const isCalm = settings.onUnavailable === "block"
      ? fills || isQuota && stuckMs < settings.retry.maxBackoffMs
      : isExhausted && model.failures < usualRefusalsMax;
    if (isCalm) model.away(nowMs, retryDelayMs);
    else service.markUnavailable(instance, failure, retryDelayMs);
    return true;
  }

  /** For how long the first record of the call has had more refusals than usual. */
  #stuckMs(isUsual: boolean, nowMs: number): number {
    const first = this.#calling.calls.next.positions[0]!;
    if (isUsual || this.#stuck?.first !== first) {
      this.#stuck = { first, sinceMs: nowMs };
    }
    return nowMs - this.#stuck.sinceMs;
  }
}
