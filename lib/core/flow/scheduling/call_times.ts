// Pure: no I/O, no clock, no randomness.
/** The sizes and times of a replica's recent calls. A call is taken to cost a fixed time, and a time for each record. */

/** Recent calls from which the fixed cost is estimated. */
const timedCallsKept = 32;
/** The sure part of the estimate is less by this many standard errors. */
const sureErrors = 3;

/** The best estimate, and the part of it that uneven times cannot explain. */
export interface FixedTime {
  readonly likelyMs: number;
  readonly sureMs: number;
}

const unknown: FixedTime = { likelyMs: 0, sureMs: 0 };

export class CallTimes {
  /** Moving averages of the last few calls. `load` counts the records of all calls that were open. */
  records = 0;
  load = 0;
  ms = 0;
  count = 0;
  readonly #sizes: number[] = [];
  readonly #times: number[] = [];

  add(records: number, load: number, ms: number): void {
    const weight = this.count === 0 ? 1 : 0.5;
    this.records += weight * (records - this.records);
    this.load += weight * (load - this.load);
    this.ms += weight * (ms - this.ms);
    const at = this.count++ % timedCallsKept;
    this.#sizes[at] = records;
    this.#times[at] = ms;
  }

  get longestMs(): number {
    return Math.max(0, ...this.#times);
  }

  /**
   * The fixed time of a call, by least squares. It is 0 if all calls have the same size. The next calls are
   * then smaller, and show it again.
   */
  get fixed(): FixedTime {
    const sizes = this.#sizes, times = this.#times, { length } = sizes;
    if (Math.max(...sizes) <= Math.min(...sizes)) return unknown;
    const size = mean(sizes), time = mean(times);
    const spread = mean(sizes.map((n) => (n - size) ** 2));
    const slope = mean(sizes.map((n, at) => (n - size) * times[at]!)) / spread;
    const ms = time - slope * size;
    const noise = mean(
      sizes.map((n, at) => (ms + slope * n - times[at]!) ** 2),
    );
    const errorMs = length > 2
      ? Math.sqrt(noise / (length - 2) * (1 + size ** 2 / spread))
      : Infinity;
    const within = (ms: number) => Math.max(0, Math.min(ms, ...times));
    return { likelyMs: within(ms), sureMs: within(ms - sureErrors * errorMs) };
  }
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, each) => sum + each) / values.length;
}
