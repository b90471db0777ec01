/** Turns the samples of `bench quiet` into a table. */
import { trendOf } from "../steady/trend.ts";

/** A line of `samples.jsonl`. */
export interface Sample {
  readonly minute: number;
  readonly process: string;
  readonly values: Readonly<Record<string, number>>;
}

interface Point {
  readonly minute: number;
  readonly value: number;
}

/** A row for each value of each process: the median of each quarter, the peak, and the slope of the second half. */
export function reportOf(samples: readonly Sample[]): string {
  const points = samples.flatMap(({ minute, process, values }) =>
    Object.entries(values).map(([name, value]) => ({
      name: `${process} ${name}`,
      minute,
      value,
    }))
  );
  const rows = [...Map.groupBy(points, ({ name }) => name)].map(
    ([name, series]) => {
      const { quarters, peak } = trendOf(series.map(({ value }) => value), 0);
      const perHour = 60 * slopeOf(series.slice(series.length / 2));
      return rowOf(name, [...quarters, peak, perHour].map((n) => n.toFixed(1)));
    },
  );
  const head = rowOf("quarter", ["1", "2", "3", "4", "peak", "per hour"]);
  return [head, ...rows.sort()].join("\n");
}

function rowOf(name: string, cells: readonly string[]): string {
  return name.padEnd(36) + cells.map((cell) => cell.padStart(10)).join("");
}

/** The change in a minute, by least squares. */
function slopeOf(points: readonly Point[]): number {
  const mean = (of: (point: Point) => number): number =>
    points.reduce((sum, point) => sum + of(point), 0) / points.length;
  const middle = mean(({ minute }) => minute);
  const level = mean(({ value }) => value);
  return mean(({ minute, value }) => (minute - middle) * (value - level)) /
    mean(({ minute }) => (minute - middle) ** 2);
}
