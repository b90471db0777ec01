/** Paces a batch whose calls are turned away as "busy". Its records wait, and no attempt counts. */
import type { Blame } from "../../../base/blame.ts";
import type { ConveyorError } from "../../../base/errors.ts";
import type { Failure } from "../failure.ts";
import { quotaFillMs, usualRefusalsMax } from "../scheduling/quota/limits.ts";
import type { CallingBatch } from "./next_call.ts";
import type { ServiceCall } from "./stage_service.ts";

/** Calls in a row that a busy service refuses before the stage halves them, and reports trouble. */
const turnedAwayMax = 10;

export class TurnedAway {
  /** The failures in a row. */
  count = 0;
  readonly #calling: CallingBatch;
  /** The last position of the latest call that got "busy", and the time of the first such answer. */
  #refused: { readonly last: number; readonly sinceMs: number } | undefined;
  /** The first position of the refused calls, and since when it waits for a quota to fill. */
  #filling: { readonly first: number; readonly sinceMs: number } | undefined;
  /** The position for which that wait is over. */
  #filled: number | undefined;

  constructor(calling: CallingBatch) {
    this.#calling = calling;
  }

  /** Notes that records have passed. If all refused ones have, none of them was the cause. */
  passed(positions: Uint32Array): void {
    const { service, stage, batch } = this.#calling;
    if (this.#filling && positions.includes(this.#filling.first)) {
      service.isolation.delete(batch);
      this.#filling = undefined;
    }
    if (!this.#refused || !positions.includes(this.#refused.last)) return;
    const nowMs = stage.run.context.ports.clock.monotonicMs();
    service.refusals.passed(this.#refused.sinceMs, nowMs);
    this.count = 0;
    this.#refused = undefined;
  }

  /** Returns false if the service has been busy for longer than a quota explains. */
  busy(
    blame: Blame,
    { retryDelayMs }: ConveyorError,
    failure: Failure,
    { instance, model, timed }: ServiceCall,
  ): boolean {
    const { stage: { settings }, service, calls, batch } = this.#calling;
    const { refusals } = service;
    const { endMs: nowMs } = timed;
    const { sinceMs = nowMs } = this.#refused ?? {};
    this.#refused = { last: calls.next.positions.at(-1)!, sinceMs };
    const isUsual = this.count < usualRefusalsMax;
    // A rare UNAVAILABLE is more likely an outage, after which the calls should be as before.
    const isQuota = blame === "quota" || refusals.isPaced(nowMs);
    const mayFill = isQuota && this.#mayFill(nowMs);
    // Other batches would take the tokens that a costly record needs.
    if (isQuota && !isUsual) service.isolation.add(batch);
    if (this.count >= turnedAwayMax && !mayFill) return false;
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
  #mayFill(nowMs: number): boolean {
    const { calls, service: { passedMs } } = this.#calling;
    const first = calls.next.positions[0]!;
    if (this.#filling?.first !== first) {
      this.#filling = { first, sinceMs: nowMs };
    }
    if (passedMs === undefined || this.#filled === first) return false;
    const fromMs = Math.max(this.#filling.sinceMs, passedMs);
    if (nowMs < fromMs + quotaFillMs) return true;
    this.#filled = first;
    return false;
  }
}
