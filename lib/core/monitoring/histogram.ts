// Pure: no I/O, no clock, no randomness.
/**
 * Counts durations in buckets. One observation stands for any number of records, so measuring costs
 * the same for a batch as for one record.
 */
import type { Sample } from "./sample.ts";

/**
 * Upper bounds of the buckets. One more bucket has all longer durations. Routers add up each other's
 * buckets, so the bounds never change.
 */
export const bucketsMs: readonly number[] = [1, 10, 100, 1_000, 10_000]
  .flatMap((ms) => [ms, 2.5 * ms, 5 * ms]).concat(300_000);
const bounds = [...bucketsMs.map((ms) => `${ms / 1_000}`), "+Inf"];

export class Histogram {
  /** Records by bucket. Empty until the first observation, as most stages may be idle. */
  counts: number[] = [];
  #sumMs = 0;

  /** Counts `records` that took `ms` each. */
  observe(ms: number, records: number): void {
    if (this.counts.length === 0) this.counts = [0, ...bucketsMs].fill(0);
    let bucket = 0;
    while (bucket < bucketsMs.length && ms > bucketsMs[bucket]!) bucket++;
    this.counts[bucket]! += records;
    this.#sumMs += ms * records;
  }

  /** The series of a Prometheus histogram, in seconds. */
  samples(labels: Sample["labels"] = {}): Sample[] {
    let count = 0;
    const buckets = bounds.map((le, bucket) => {
      count += this.counts[bucket] ?? 0;
      return { suffix: "_bucket", labels, le, value: count };
    });
    return [
      ...buckets,
      { suffix: "_sum", labels, value: this.#sumMs / 1_000 },
      { suffix: "_count", labels, value: count },
    ];
  }
}

/**
 * Estimates the duration that `share` of the records did not exceed, assuming an even spread within
 * a bucket. Undefined without records.
 */
export function quantileMs(
  counts: readonly number[],
  share: number,
): number | undefined {
  let rank = share * counts.reduce((sum, count) => sum + count, 0);
  if (rank === 0) return undefined;
  for (const [bucket, upperMs] of bucketsMs.entries()) {
    const count = counts[bucket] ?? 0;
    const lowerMs = bucketsMs[bucket - 1] ?? 0;
    if (rank <= count) return lowerMs + (upperMs - lowerMs) * rank / count;
    rank -= count;
  }
  return bucketsMs.at(-1);
}
