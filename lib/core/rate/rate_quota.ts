/**
 * The part of a stage's rate that this process may use. The process reserves its calls at the leader. If the leader
 * stays silent, the process uses an even share, because pods must also run without a router.
 */
import type { Clock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import {
  rateAnswerLookMs,
  rateAskPauseMs,
  rateLateMax,
  rateLateMs,
  rateLookMsMax,
} from "../limits.ts";
import type {
  LateReservation,
  RateRequest,
  Reservation,
} from "./rate_ledger.ts";
import { RateWindow } from "./rate_window.ts";

/** The rest of a reservation ends this long after its first call. */
const rateUseMs = 50;
/** After this time without the leader, a process uses an even share of a rate. An election is shorter. */
const rateSilenceMs = 5_000;

export interface RatesPort {
  /** How many routers and sidecars can run the pipeline, with this process. */
  sharers(pipelineId: string): number;
  /** Settles within seconds. */
  reserve(request: RateRequest): PromiseLike<Reservation>;
}

export interface QuotaPorts {
  readonly rates: RatesPort;
  readonly clock: Clock;
  readonly warn: Log["warn"];
}

/** Reserved records, and the time in which they can be sent. */
interface Permit {
  records: number;
  readonly fromMs: number;
  untilMs: number;
  /** Undefined once it counts as late. */
  unreported?: Reservation | undefined;
}

export class RateQuota {
  readonly #stage: Omit<RateRequest, "records">;
  readonly #ports: QuotaPorts;
  #permit: Permit = { records: 0, fromMs: 0, untilMs: 0 };
  readonly #late: LateReservation[] = [];
  /** When the open request was sent. */
  #askedMs: number | undefined;
  #askAgainMs = -Infinity;
  /** The time that failed requests have cost since the last answer. */
  #silentMs = 0;
  /** Defined while the leader is silent. */
  #even: RateWindow | undefined;

  constructor(stage: Omit<RateRequest, "records">, ports: QuotaPorts) {
    this.#stage = stage;
    this.#ports = ports;
  }

  allowed(nowMs: number): number {
    if (this.#sharers === 1) return Infinity;
    if (this.#even) return this.#even.allowed(nowMs);
    const { records, fromMs, untilMs } = this.#permit;
    return nowMs >= fromMs && nowMs < untilMs ? records : 0;
  }

  /** Reserves up to this many records, unless some are reserved. Returns the time after which to look again. */
  waitMs(nowMs: number, records: number): number {
    if (this.allowed(nowMs) > 0) return 0;
    const { fromMs } = this.#permit;
    if (nowMs < fromMs) return Math.ceil(fromMs - nowMs);
    if (this.#askedMs === undefined && nowMs >= this.#askAgainMs) {
      this.#ask(nowMs, records);
    }
    if (this.#even) return this.#even.waitMs(nowMs);
    if (this.#askedMs === undefined) return Math.ceil(this.#askAgainMs - nowMs);
    const openMs = Math.ceil(nowMs - this.#askedMs);
    return Math.min(openMs + 1, rateAnswerLookMs);
  }

  /** The rest of a permit ends soon, because it would fall into the time of other processes. */
  spend(records: number, nowMs: number): void {
    this.#even?.spend(records, nowMs);
    this.#permit.records = Math.max(0, this.#permit.records - records);
    this.#permit.untilMs = Math.min(this.#permit.untilMs, nowMs + rateUseMs);
  }

  /** Returns the function that ends the call. The next request tells the leader of a late call. */
  beginCall(startMs: number): (lateMs: number, free: number) => void {
    const permit = this.#permit;
    return (callLateMs, free) => {
      permit.records += free;
      const lateMs = Math.ceil(startMs - permit.fromMs + callLateMs);
      const isOfPermit = startMs < permit.untilMs;
      if (!permit.unreported || !isOfPermit || lateMs < rateLateMs) return;
      const { records, atMs } = permit.unreported;
      permit.unreported = undefined;
      if (this.#late.push({ records, atMs, lateMs }) > rateLateMax) {
        this.#late.shift();
      }
    };
  }

  get #sharers(): number {
    return this.#ports.rates.sharers(this.#stage.pipelineId);
  }

  #ask(askedMs: number, records: number): void {
    const { rates, clock } = this.#ports;
    this.#askedMs = askedMs;
    const late = this.#late.splice(0);
    rates.reserve({ ...this.#stage, records, late }).then((unreported) => {
      const { records, waitMs } = unreported;
      const fromMs = clock.monotonicMs() + waitMs;
      const untilMs = fromMs + rateLookMsMax;
      this.#permit = { records, fromMs, untilMs, unreported };
      this.#askedMs = this.#even = undefined;
      this.#silentMs = 0;
    }, (error) => {
      this.#askedMs = undefined;
      this.#askAgainMs = clock.monotonicMs() + rateAskPauseMs;
      this.#silentMs += this.#askAgainMs - askedMs;
      if (this.#silentMs >= rateSilenceMs) {
        this.#even ??= this.#evenShare(error);
      }
    });
  }

  #evenShare(error: unknown): RateWindow {
    const { pipelineId: pipeline, stageId: stage } = this.#stage;
    const rate = this.#stage.rate / this.#sharers;
    this.#ports.warn(
      "Cannot reach the leader: the stage uses an even share of its rate",
      { pipeline, stage, rate, reason: messageOf(error) },
    );
    return new RateWindow(rate);
  }
}
