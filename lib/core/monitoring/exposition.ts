/**
 * Formats metrics for Prometheus (text format 0.0.4), and as a flat list of numbers. The format is
 * one page long. Client libraries would add registries of their own.
 */
import {
  knownLabels,
  type Metric,
  type MetricSource,
  type Sample,
} from "./sample.ts";

/** The content type of the text format. */
export const expositionType = "text/plain; version=0.0.4; charset=utf-8";

/** The samples of a stage share their labels, over many metrics and buckets. */
type LabelTexts = Map<Sample["labels"], string>;

/** All metrics of `sources` as text. Metrics with the same name are merged. `isShown` gets `name{labels}`. */
export function exposition(
  sources: readonly MetricSource[],
  isShown: (series: string) => boolean = () => true,
): string {
  const texts: LabelTexts = new Map();
  return Array.from(
    merged(sources),
    ({ name, kind, help, samples }) =>
      `# HELP ${name} ${escaped(help)}\n# TYPE ${name} ${kind}\n` +
      samples.map((sample) => {
        const series = seriesOf(name, sample, texts);
        return isShown(series) ? `${series} ${numberOf(sample.value)}\n` : "";
      }).join(""),
  ).join("");
}

/** All values by name and labels: `name{label="value"}`. */
export function numbers(
  sources: readonly MetricSource[],
): ReadonlyMap<string, number> {
  const values = new Map<string, number>();
  const texts: LabelTexts = new Map();
  for (const { name, samples } of merged(sources)) {
    for (const sample of samples) {
      values.set(seriesOf(name, sample, texts), sample.value);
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

function seriesOf(
  name: string,
  { suffix = "", labels, le }: Sample,
  texts: LabelTexts,
): string {
  if (!texts.has(labels)) texts.set(labels, labelsOf(labels));
  const shared = texts.get(labels);
  const all = le ? `${shared}${shared && ","}le="${le}"` : shared;
  return all ? `${name}${suffix}{${all}}` : name + suffix;
}

function labelsOf(labels: Sample["labels"]): string {
  return Object.entries(labels).map(([name, value]) => {
    const shown = knownLabels.has(name) ? value : "(hidden)";
    return `${name}="${escaped(shown).replaceAll('"', '\\"')}"`;
  }).join();
}

function escaped(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
}

function numberOf(value: number): string {
  if (value === Infinity) return "+Inf";
  return value === -Infinity ? "-Inf" : String(value);
}
