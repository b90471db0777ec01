/** Writes the tables of the manual, in Markdown. */
import { median } from "../load.ts";
import type { Figures } from "./rig.ts";

export interface Round {
  readonly router: Figures;
  readonly collector: Figures;
}

export interface Result {
  readonly name: string;
  readonly text: string;
  readonly rounds: readonly Round[];
}

const readmeShapes = ["plain", "mixed"];

const columns: readonly (readonly [string, keyof Figures])[] = [
  ["records a second", "perSecond"],
  ["CPU µs a record", "cpuUs"],
  ["latency in ms, p50", "p50Ms"],
  ["peak MiB", "peakMib"],
];

/** The router's figure as a multiple of the Collector's in the same round. It is the median of the rounds. */
export function ratioOf({ rounds }: Result, figure: keyof Figures): number {
  return median(
    rounds.map(({ router, collector }) => router[figure] / collector[figure]),
  );
}

/** Each page that shows one of the results, with its table. */
export function tablesOf(results: readonly Result[]): string {
  const { readme = [], others = [] } = Object.groupBy(
    results,
    ({ name }) => readmeShapes.includes(name) ? "readme" : "others",
  );
  return tableOf(
    "README.md",
    ["pipeline"],
    readme.map((it) => [it.text, ...cellsOf(it)]),
  ) + tableOf(
    "docs/reference/performance.md",
    ["shape", "pipeline"],
    others.map((it) => [`\`${it.name}\``, it.text, ...cellsOf(it)]),
  );
}

/** For example "298,000 (0.87 ×)". */
export function cellsOf(result: Result): string[] {
  return columns.map(([, figure]) => {
    const value = median(result.rounds.map(({ router }) => router[figure]))
      .toLocaleString("en-US", {
        minimumSignificantDigits: 3,
        maximumSignificantDigits: 3,
      });
    return `${value} (${ratioOf(result, figure).toFixed(2)} ×)`;
  });
}

function tableOf(
  page: string,
  labels: readonly string[],
  rows: readonly string[][],
): string {
  if (rows.length === 0) return "";
  const head = [...labels, ...columns.map(([title]) => title)];
  const widths = head.map((_, at) =>
    Math.max(...[head, ...rows].map((row) => row[at]!.length))
  );
  const isLabel = (at: number) => at < labels.length;
  const rule = widths.map((width, at) =>
    (isLabel(at) ? "" : ":").padStart(width, "-")
  );
  const pad = (cell: string, at: number) =>
    isLabel(at) ? cell.padEnd(widths[at]!) : cell.padStart(widths[at]!);
  const lines = [head, rule, ...rows].map((row) =>
    `| ${row.map(pad).join(" | ")} |\n`
  );
  return `\n${page}:\n\n${lines.join("")}`;
}
