/** Judges whether a measured value levels off. */

export interface Trend {
  /** The median of each quarter of the run. */
  readonly quarters: readonly number[];
  readonly peak: number;
  readonly isLevel: boolean;
}

/**
 * The first half of a run fills the caches. The value is level if its last quarter is at most `slack`
 * above one of the two quarters in the middle.
 */
export function trendOf(samples: readonly number[], slack: number): Trend {
  const quarters = [0, 1, 2, 3].map((at) =>
    median(
      samples.slice(samples.length * at / 4, samples.length * (at + 1) / 4),
    )
  );
  const [, second, third, last] = quarters;
  const isLevel = last! <= Math.max(second!, third!) + slack;
  return { quarters, peak: Math.max(...samples), isLevel };
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;
}
