// Pure: no I/O, no clock, no randomness.
/** The figures of one stage, one pipeline or the cluster: now, and over the last hour. */
import { quantileMs } from "../../core/monitoring/histogram.ts";
import { Rate, type RateWindow } from "./rate.ts";
import type { Amount, Figures, Point, Trend } from "./types.ts";

/** Age at which a point is removed from its plot. */
const historyMs = 3_600_000;

export class Series {
  /** False if the series keeps no points. */
  readonly hasHistory: boolean;
  readonly #rate = new Rate();
  #waiting = 0;
  #inFlightMs = 0;
  #lagMs = 0;
  /** By unit. */
  readonly #lags = new Map<string, number>();
  readonly #points: Point[] = [];
  /** Records since the last point, and their latencies by bucket. */
  #records = 0;
  #latencies: number[] = [];
  #latenciesBefore: readonly number[] = [];

  constructor(hasHistory: boolean) {
    this.hasHistory = hasHistory;
  }

  /** Latencies include those of the last point, so that they do not flicker if records are rare. */
  get figures(): Figures {
    const latencies = [...this.#latenciesBefore];
    addTo(latencies, this.#latencies);
    return this.#figuresOf(this.#rate.perSecond, latencies);
  }

  /** The age of the oldest record without an ack. */
  get inFlightMs(): number {
    return this.#inFlightMs;
  }

  get lags(): Amount[] {
    return [...this.#lags.keys()].sort()
      .map((unit) => ({ amount: this.#lags.get(unit)!, unit }));
  }

  get trend(): Trend {
    return { now: this.figures, lags: this.lags, points: this.#points };
  }

  beginSurvey(): void {
    this.#waiting = this.#inFlightMs = this.#lagMs = 0;
    if (this.#lags.size > 0) this.#lags.clear();
  }

  addWaiting(records: number, oldestMs = 0): void {
    this.#waiting += records;
    this.#inFlightMs = Math.max(this.#inFlightMs, oldestMs);
  }

  addLag({ amount, unit }: Amount, ageMs: number): void {
    this.#lags.set(unit, amount + (this.#lags.get(unit) ?? 0));
    this.#lagMs = Math.max(this.#lagMs, ageMs);
  }

  endSurvey(window: RateWindow): void {
    this.#rate.endSurvey(window);
  }

  /** Adds the records that one process has finished since the last survey. */
  addFinished(records: number, latencies: readonly number[]): void {
    this.#rate.add(records);
    this.#records += records;
    addTo(this.#latencies, latencies);
  }

  /** Makes a point of the records of the last `seconds`. */
  addPoint(atMs: number, seconds: number): void {
    if (this.hasHistory) {
      const points = this.#points;
      const figures = this.#figuresOf(this.#records / seconds, this.#latencies);
      // The wall clock may have been set back.
      while (points.length > 0 && points.at(-1)!.atMs >= atMs) points.pop();
      points.push({ atMs, ...figures });
      while (points[0]!.atMs <= atMs - historyMs) points.shift();
    }
    this.#records = 0;
    this.#latenciesBefore = this.#latencies;
    this.#latencies = [];
  }

  #figuresOf(rate: number, latencies: readonly number[]): Figures {
    const quantile = (share: number): number | null => {
      const ms = quantileMs(latencies, share);
      return ms === undefined ? null : rounded(ms);
    };
    return {
      rate: rounded(rate),
      waiting: this.#waiting,
      oldestMs: Math.max(this.#inFlightMs, this.#lagMs),
      p50Ms: quantile(0.5),
      p99Ms: quantile(0.99),
    };
  }
}

function addTo(sums: number[], counts: readonly number[]): void {
  counts.forEach((count, at) => sums[at] = (sums[at] ?? 0) + count);
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100;
}
