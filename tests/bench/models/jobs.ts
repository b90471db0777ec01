/** Slow services of eight kinds, and the least time in which each can do its job. */
import { seededRandom } from "../../fixtures/seeded_random.ts";

export interface Job {
  readonly rows: number;
  /** The time for a record, at each replica. A replica with Infinity hangs. */
  readonly recordMs: readonly number[];
  /** The time that each call takes in addition. */
  readonly callMs?: number;
  /** The calls on which a replica works at once. The pipeline states them in `parallelism`. */
  readonly workers?: number;
  /** The sigma of a log-normal factor on the time of each record. */
  readonly spread?: number;
  /** Records a second, and the most in one call. */
  readonly quota?: number;
  /** A proxy answers UNAVAILABLE after this time, while the model works on. */
  readonly proxyMs?: number;
  /** The longest time that passes, as a multiple of the least time. */
  readonly bar: number;
}

export const jobs: Readonly<Record<string, Job>> = {
  slow: { rows: 200, recordMs: [200], bar: 1.1 },
  batches: { rows: 45_000, recordMs: [0.6], callMs: 200, bar: 1.15 },
  threads: { rows: 2_400, recordMs: [200], workers: 16, bar: 1.1 },
  answers: { rows: 1_500, recordMs: [200], workers: 16, spread: 1, bar: 1.25 },
  uneven: { rows: 3_300, recordMs: [20, 20, 100], bar: 1.1 },
  hung: { rows: 6_000, recordMs: [20, 20, Infinity], bar: 1.15 },
  quota: { rows: 155, recordMs: [1], quota: 5, bar: 1.1 },
  proxy: { rows: 600, recordMs: [50], proxyMs: 5_000, bar: 1.1 },
};

/** The largest batch of a stage without options. */
const batchMax = 2_000;

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}

/** The factor on the time of each row, by the method of Box and Muller. */
export function factorsOf(
  { rows, spread = 0 }: Pick<Job, "rows" | "spread">,
): number[] {
  const random = seededRandom(1);
  return Array.from({ length: rows }, () => {
    const radius = Math.sqrt(-2 * Math.log(1 - random()));
    return Math.exp(spread * radius * Math.cos(2 * Math.PI * random()));
  });
}

export function leastMs(job: Job): number {
  const { rows, recordMs, callMs = 0, workers = 1, quota } = job;
  // The quota of the first second is there at the start.
  if (quota) return (rows / quota - 1) * 1000;
  const rates = recordMs.map((ms) => workers / (ms + callMs / batchMax));
  return sum(factorsOf(job)) / sum(rates);
}
