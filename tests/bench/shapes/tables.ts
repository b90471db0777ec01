/** Writes the table of the page on performance, in Markdown. */
import { median } from "../load.ts";
import type { Figures, Latency } from "./rig.ts";
import { pushesPerSecond } from "./shapes.ts";

/** The same measurement of both subjects. */
export interface Pair<T> {
  readonly router: T;
  readonly collector: T;
}

export interface Measured {
  readonly rounds: readonly Pair<Figures>[];
  readonly latency: Pair<Latency>;
}

export interface Result extends Measured {
  readonly name: string;
  readonly text: string;
  /** The router's work that the Collector does not do. */
  readonly skipped: readonly string[];
}

type Pairs<Figure extends string> = readonly Pair<Record<Figure, number>>[];

const columns: Readonly<Record<string, (result: Result) => string>> = {
  "records a second": (it) => cellOf(it.rounds, "perSecond"),
  "CPU µs a record": (it) => cellOf(it.rounds, "cpuUs"),
  "peak MiB": (it) => cellOf(it.rounds, "peakMib"),
  [`p50 ms at ${pushesPerSecond} pushes/s`]: (it) =>
    cellOf([it.latency], "p50Ms"),
  "p99.9 ms": (it) => cellOf([it.latency], "p999Ms"),
  "Collector skips": (it) => it.skipped.join(", "),
};

/** The router's figure as a multiple of the Collector's in the same pair. It is the median of the pairs. */
export function ratioOf<Figure extends string>(
  pairs: Pairs<NoInfer<Figure>>,
  figure: Figure,
): number {
  return median(
    pairs.map(({ router, collector }) => router[figure] / collector[figure]),
  );
}

export function cellsOf(result: Result): string[] {
  return Object.values(columns).map((cell) => cell(result));
}

/** For example "298,000 (0.87 ×)". */
function cellOf<Figure extends string>(
  pairs: Pairs<NoInfer<Figure>>,
  figure: Figure,
): string {
  const value = median(pairs.map(({ router }) => router[figure]))
    .toLocaleString("en-US", {
      minimumSignificantDigits: 3,
      maximumSignificantDigits: 3,
    });
  return `${value} (${ratioOf(pairs, figure).toFixed(2)} ×)`;
}

export function tableOf(results: readonly Result[]): string {
  const labels = ["shape", "pipeline"];
  const rows = results.map((it) => [`\`${it.name}\``, it.text, ...cellsOf(it)]);
  const head = [...labels, ...Object.keys(columns)];
  const widths = head.map((_, at) =>
    Math.max(...[head, ...rows].map((row) => row[at]!.length))
  );
  const isText = (at: number) => at < labels.length || at === head.length - 1;
  const rule = widths.map((width, at) =>
    (isText(at) ? "" : ":").padStart(width, "-")
  );
  const pad = (cell: string, at: number) =>
    isText(at) ? cell.padEnd(widths[at]!) : cell.padStart(widths[at]!);
  const lines = [head, rule, ...rows].map((row) =>
    `| ${row.map(pad).join(" | ")} |\n`
  );
  return `\n${lines.join("")}`;
}
