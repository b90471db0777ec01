/** The `rate` of a stage in one process. All lanes and all versions of the stage share it. */
import { rateAnswerLookMs, rateLookMsMax } from "../limits.ts";
import type { RateQuota } from "./rate_quota.ts";
import { RateWindow, type Spent } from "./rate_window.ts";

/** The first calls of a stage count as this late until they end, because they may wait for a connection. */
const rateFirstLateMs = 2_000;
/** A call counts as late if it is slower than this many calls before it. */
const rateCallsKept = 8;

export class StageRate {
  readonly #window: RateWindow;
  /** Undefined in a process that has no cluster. */
  #quota: RateQuota | undefined;
  /** The durations of the latest calls. */
  readonly #callsMs: number[] = [];
  /** The records of the call that is about to begin. */
  #unsent: Spent | undefined;
  #limitsUntilMs = -Infinity;
  /** At this time, the first calls have surely arrived. */
  #connectedMs: number | undefined;

  constructor(perSecond: number, quota?: RateQuota) {
    this.#quota = quota;
    this.#window = new RateWindow(perSecond);
  }

  get perSecond(): number {
    return this.#window.perSecond;
  }

  /** The records that were sent still count. */
  change(perSecond: number, quota: RateQuota | undefined): void {
    this.#window.perSecond = perSecond;
    this.#quota = quota;
  }

  /** The most records that a call can have now. */
  allowed(nowMs: number): number {
    const shared = this.#quota?.allowed(nowMs) ?? Infinity;
    return Math.min(this.#window.allowed(nowMs), shared);
  }

  /** Notes that this many records of the stage wait for the rate. Returns the time after which the stage should ask again. */
  waitMs(nowMs: number, records: number): number {
    const wanted = Math.min(Math.max(1, records), this.#window.allowed(nowMs));
    const dueInMs = wanted > 0 && this.#quota
      ? this.#quota.waitMs(nowMs, wanted)
      : this.#window.waitMs(nowMs);
    const ms = Math.min(dueInMs, rateLookMsMax);
    const callMs = this.#window.savedMsMax;
    // The wait for the leader's answer says nothing about the rate.
    const isHeld = wanted === 0 || ms > rateAnswerLookMs;
    if (isHeld) this.#limitsUntilMs = nowMs + ms + callMs + rateLookMsMax;
    return ms;
  }

  /** Counts the records of a request, just before it is sent. */
  spend(records: number, nowMs: number): void {
    this.#unsent = this.#window.spend(records, nowMs);
    this.#quota?.spend(records, nowMs);
  }

  /** True if records have waited for the rate lately. */
  isLimiting(nowMs: number): boolean {
    return nowMs < this.#limitsUntilMs;
  }

  /**
   * Returns the function that ends the call. If a call is slower than those before it, its records may have arrived
   * late by that much. For example, a first call opens a connection. Records from the cache of a lookup are free.
   */
  beginCall(startMs: number): (endMs: number, cached?: number) => void {
    const spent = this.#unsent, usualMs = Math.max(0, ...this.#callsMs);
    this.#unsent = undefined;
    this.#connectedMs ??= startMs + rateFirstLateMs;
    const assumedMs = this.#callsMs.length > 0
      ? 0
      : Math.max(0, this.#connectedMs - startMs);
    if (spent && assumedMs > 0) this.#window.correct(spent, assumedMs, 0);
    const endShared = this.#quota?.beginCall(startMs);
    return (endMs, cached = 0) => {
      const ms = endMs - startMs;
      this.#window.savedMsMax = Math.min(ms, usualMs);
      this.#window.roomWaitMsMax = this.#window.savedMsMax / 2;
      if (this.#callsMs.push(ms) > rateCallsKept) this.#callsMs.shift();
      if (!spent) return;
      const free = Math.min(cached, spent.records);
      const lateMs = Math.max(0, ms - usualMs);
      const counted = { ...spent, atMs: spent.atMs + assumedMs };
      this.#window.correct(counted, lateMs - assumedMs, free);
      endShared?.(lateMs, free);
    };
  }
}
