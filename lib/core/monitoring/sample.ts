/**
 * The parts of the router count in plain numbers, and create samples only when metrics are read. So
 * metrics that are not read cost almost nothing.
 */

/** A counter never decreases. A gauge can go up and down. A histogram counts values in buckets. */
export type MetricKind = "counter" | "gauge" | "histogram";

/** A metric with its samples. */
export interface Metric {
  /** In the style of Prometheus: `conveyor_records_settled_total`. */
  readonly name: string;
  readonly kind: MetricKind;
  /** A description for people. */
  readonly help: string;
  readonly samples: readonly Sample[];
}

/** One value of a metric. */
export interface Sample {
  /** Follows the name of a histogram: `_bucket`, `_sum` or `_count`. */
  readonly suffix?: string;
  readonly labels: { readonly [name: string]: string };
  /** The label with the bound of a bucket. It stands apart, so that all buckets share their `labels`. */
  readonly le?: string;
  readonly value: number;
}

/**
 * A viewer reads each metric, so a label holds an id, an address or a word of Conveyor, and never a text from a record,
 * a server or a user's code. The value of a label that is not listed here is hidden.
 */
export const knownLabels: ReadonlySet<string> = new Set([
  "kind",
  "pipeline",
  "reason",
  "service",
  "severity",
  "stage",
  "state",
  "unit",
  "url",
  "use",
  "version",
]);

/** Reads all metrics of a part. */
export type MetricSource = () => Iterable<Metric>;

/** Creates a metric with one value. */
export function single(
  name: string,
  kind: MetricKind,
  help: string,
  value: number,
): Metric {
  return { name, kind, help, samples: [{ labels: {}, value }] };
}
