// Pure: no I/O, no clock, no randomness.
/**
 * Decides how many records a replica gets in one call. Calls start small, and grow until one takes about a second.
 * If each call has a high fixed cost, they grow further, but stay well below the time at which calls are cut.
 */
import { CallTimes } from "./call_times.ts";
import { Ceiling } from "./quota/ceiling.ts";
import { callGoalMs, passesAfterCut } from "./limits.ts";
import { growthMax } from "./quota/limits.ts";

/** A call takes this many times its fixed cost longer, so that this cost is a small part of the whole. */
const fixedCostFactor = 12;
/** Calls after which a size has stopped growing. */
const growingCalls = 5;
/** Rounds of the smallest calls after which a larger one is tried. */
const roundsBetweenTrials = 3;
/** A service whose calls take this long is slow. */
const slowCallMs = 100;
/** Open calls may always take this many times as long as the smallest call. */
const smallestCallFactor = 3;
/** Work that is too short to be shared between calls: beside the fixed cost, and in itself. */
const shareFixedFactor = 4;
const shareMsMin = 20;

export interface SizeSettings {
  /** The size of the first call. Undefined if only failures make calls smaller, as at a connector. */
  readonly firstRecords: number | undefined;
  /** True if the user has chosen the size. It then counts until a call is cut. */
  readonly isGiven: boolean;
  readonly timeoutMs: number;
}

export class CallSize {
  readonly #settings: SizeSettings;
  #times = new CallTimes();
  #isTimed: boolean;
  /** The time after which calls fail: the timeout, or that of a proxy. */
  #cutMs: number;
  #largest = 0;
  /** The time of the latest call with the least size, and how many such calls come before a larger one is tried. */
  #smallestMs = 0;
  #callsToTrial = 0;
  readonly #ceiling = new Ceiling();
  /** The ceiling before calls failed. It is restored if a record was the cause. */
  #ceilingBefore: number | undefined;
  /** True if a given size was cut that had passed well in time. That is more likely an outage, so it gets another try. */
  #mayBeOutage = false;

  constructor(settings: SizeSettings) {
    this.#settings = settings;
    this.#isTimed = settings.firstRecords !== undefined && !settings.isGiven;
    this.#cutMs = settings.timeoutMs;
  }

  get longestMs(): number {
    return this.#times.longestMs;
  }

  /** True if calls have stopped growing, and take a noticeable time. */
  get isSlow(): boolean {
    const { count, ms } = this.#times;
    return count >= growingCalls && ms >= slowCallMs;
  }

  /** The number of records whose work is worth a call of its own. */
  get worthwhile(): number {
    if (!this.#isTimed || this.#times.count === 0) return Infinity;
    const { records, ms, fixed: { sureMs: fixedMs } } = this.#times;
    const workMs = Math.max(0, ms - fixedMs);
    return Math.ceil(
      records * Math.max(shareFixedFactor * fixedMs, shareMsMin) / workMs,
    );
  }

  /** How many of `wanted` records the next call gets. With it, the replica has this many open `calls`. */
  of(wanted: number, calls: number): number {
    const most = Math.min(wanted, this.#ceiling.value), first = this.#first;
    if (!this.#isTimed || most <= first) return most;
    if (this.#times.count === 0) return first;
    const grown = Math.min(most, growthMax * this.#largest);
    // Only a second size shows whether the time belongs to the call or to its records.
    const isTrial = this.#callsToTrial === 0 &&
      this.#times.records < first + 0.1;
    const least = isTrial ? Math.min(most, 2 * first) : first;
    return Math.max(least, Math.floor(this.#inTime(grown, calls)));
  }

  began(records: number, calls: number): void {
    if (records > this.#first) this.#callsToTrial = roundsBetweenTrials * calls;
    else if (this.#callsToTrial > 0) this.#callsToTrial--;
  }

  passed(records: number, load: number, ms: number): void {
    if (this.#mayBeOutage) this.#forgetCut();
    this.#times.add(records, load, ms);
    this.#largest = Math.max(this.#largest, records);
    if (records <= this.#first) this.#smallestMs = ms;
    if (ms > this.#cutMs || this.#times.count === passesAfterCut) {
      this.#cutMs = this.#settings.timeoutMs;
    }
    const isQuick = 2 * ms < this.#cutMs;
    if (isQuick && records >= this.#ceiling.value) this.#ceiling.hurry();
    this.#ceiling.passed(records, 2 * records);
  }

  /** Notes a failure whose cause can be the size. */
  failed(records: number, ms: number): void {
    if (records === 1) return;
    const isLong = 2 * ms >= this.#cutMs;
    this.#ceilingBefore ??= this.#ceiling.value;
    this.#ceiling.lower(Math.ceil(records / 2), isLong ? passesAfterCut : 1);
  }

  /** Notes that a call was cut after this time. Half of it can be far too large as well, so calls start small again. */
  cut(records: number, ms: number): void {
    if (records === 1) return;
    const { firstRecords, isGiven, timeoutMs } = this.#settings;
    this.#mayBeOutage ||= isGiven && !this.#isTimed &&
      records < 2 * this.#largest && this.longestMs < timeoutMs / 2;
    this.#isTimed = firstRecords !== undefined;
    this.#cutMs = Math.min(ms, timeoutMs);
    this.#times = new CallTimes();
    this.#largest = 0;
    this.failed(records, ms);
  }

  /** Notes that the size was not the cause of the recent failures. */
  restore(): void {
    this.#ceiling.value = this.#ceilingBefore ?? this.#ceiling.value;
    this.#ceilingBefore = undefined;
  }

  #forgetCut(): void {
    this.#mayBeOutage = this.#isTimed = false;
    this.#cutMs = this.#settings.timeoutMs;
    this.restore();
  }

  get #first(): number {
    return this.#settings.firstRecords ?? 1;
  }

  /** The size up to `most` whose call takes the time that is aimed at. */
  #inTime(most: number, calls: number): number {
    const { records, load, ms } = this.#times, cutMs = this.#cutMs;
    const leastMs = this.#settings.isGiven ? Infinity : callGoalMs;
    const worstMs = ms * most * Math.max(1 / records, calls / load);
    if (worstMs <= Math.min(leastMs, cutMs / 2)) return most;
    const { likelyMs, sureMs } = this.#times.fixed;
    const growthTo = (goalMs: number, fixedMs: number): number =>
      ms > fixedMs ? (goalMs - fixedMs) / (ms - fixedMs) : Infinity;
    const goalMs = Math.min(
      leastMs + Math.max(fixedCostFactor * sureMs, 2 * likelyMs),
      (likelyMs + cutMs) / 2,
    );
    // The open calls may wait for one worker. That wait looks like a fixed time, but grows with the records of all.
    const safeMs = Math.max(cutMs / 2, smallestCallFactor * this.#smallestMs);
    const safeLoad = load * growthTo(safeMs, calls === 1 ? sureMs : 0);
    return Math.min(
      most,
      records * growthTo(goalMs, likelyMs),
      safeLoad / calls,
    );
  }
}
