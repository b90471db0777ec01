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
import { usualRefusalsMax } from "../scheduling/limits.ts";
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
    const { service, calls } = this.#calling, { refusals } = service;
    const { sinceMs = timed.endMs } = this.#refused ?? {};
    this.#refused = { last: calls.next.positions.at(-1)!, sinceMs };
    if (this.count >= refusals.patience) return false;
    const { retryDelayMs } = error, isUsual = this.count < usualRefusalsMax;
    const isQuota = error.code === Code.ResourceExhausted;
    // The first UNAVAILABLE is more likely an outage, after which the calls should be as before.
    const learns = isQuota || !isUsual || refusals.mayHaveQuota(timed.endMs);
    const excess = learns ? model.refused(timed, this.count) : "pace";
    const rests = !isQuota || excess === "pace" || retryDelayMs !== undefined;
    if (!rests) return true;
    this.count++;
    if (isQuota && model.failures < usualRefusalsMax) {
      model.away(timed.endMs, retryDelayMs);
    } else service.markUnavailable(instance, failure, retryDelayMs);
    return true;
  }
}
