/**
 * Formats metrics for Prometheus (text format 0.0.4), and as a flat list of numbers. The format is
 * one page long. Client libraries would add registries of their own.
 */
import type { Metric, MetricSource, Sample } from "./sample.ts";

/** The content type of the text format. */
export const expositionType = "text/plain; version=0.0.4; charset=utf-8";

/** All metrics of `sources` as text. Metrics with the same name are merged. */
export function exposition(sources: readonly MetricSource[]): string {
  const lines: string[] = [];
  // The samples of a stage share their labels over many metrics.
  const texts = new Map<Sample["labels"], string>();
  for (const { name, kind, help, samples } of merged(sources)) {
    lines.push(`# HELP ${name} ${escaped(help)}`, `# TYPE ${name} ${kind}`);
    for (const { suffix = "", labels, value } of samples) {
      const text = texts.get(labels) ?? labelsOf(labels);
      texts.set(labels, text);
      lines.push(`${name}${suffix}${text} ${numberOf(value)}`);
    }
  }
  return lines.length === 0 ? "" : `${lines.join("\n")}\n`;
}

/** All values by name and labels: `name{label="value"}`. */
export function numbers(
  sources: readonly MetricSource[],
): ReadonlyMap<string, number> {
  const values = new Map<string, number>();
  for (const { name, samples } of merged(sources)) {
    for (const { suffix = "", labels, value } of samples) {
      values.set(name + suffix + labelsOf(labels), value);
    }
  }
  return values;
}

function merged(sources: readonly MetricSource[]): Iterable<Metric> {
  const metrics = new Map<string, Metric>();
  for (const source of sources) {
    for (const metric of source()) {
      const known = metrics.get(metric.name);
      metrics.set(
        metric.name,
        known
          ? { ...known, samples: [...known.samples, ...metric.samples] }
          : metric,
      );
    }
  }
  return metrics.values();
}

function labelsOf(labels: Sample["labels"]): string {
  const parts = Object.entries(labels).map(([name, value]) =>
    `${name}="${escaped(value).replaceAll('"', '\\"')}"`
  );
  return parts.length === 0 ? "" : `{${parts.join(",")}}`;
}

function escaped(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
}

function numberOf(value: number): string {
  if (value === Infinity) return "+Inf";
  return value === -Infinity ? "-Inf" : String(value);
}
