/** Writes numbers, times and errors for people. */
import { failedCall } from "../../../base/released_texts.ts";
import type { Amount } from "../types.ts";

const compact = new Intl.NumberFormat("en", {
  notation: "compact",
  maximumSignificantDigits: 3,
});
const whole = new Intl.NumberFormat("en");

export function count(value: number): string {
  return whole.format(value);
}

/** Three digits: "12.3K". */
export function rough(value: number): string {
  return compact.format(value);
}

export function rate(perSecond: number): string {
  const steps = perSecond < 0.1 ? 100 : 10;
  return `${rough(Math.round(perSecond * steps) / steps)}/s`;
}

export function plural(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

const sizes = ["KiB", "MiB", "GiB", "TiB"];

export function size(bytes: number): string {
  const at = sizes.findLastIndex((_, at) => bytes >= 1_024 ** (at + 1));
  return at < 0
    ? plural(bytes, "byte")
    : `${(bytes / 1_024 ** (at + 1)).toFixed(1)} ${sizes[at]}`;
}

/** "1,200 messages and 3.1 MiB". Empty if no source is behind. */
export function lag(lags: readonly Amount[], format = count): string {
  return new Intl.ListFormat("en").format(
    lags.filter(({ amount }) => amount > 0).map(({ amount, unit }) =>
      unit === "bytes"
        ? size(amount)
        : `${format(amount)} ${amount === 1 ? singular(unit) : unit}`
    ),
  );
}

/** The singular of a unit of lag: "entries", "batches" or "rows". */
function singular(unit: string): string {
  return unit.replace(/ies$/, "y").replace(/(?<=ch)es$|s$/, "");
}

const units = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["min", 60_000],
  ["s", 1_000],
] as const;

export function duration(ms: number | null): string {
  if (ms === null) return "–";
  const rounded = (size: number) => Number((ms / size).toPrecision(2));
  // 999.6 ms are rounded to a whole second, and so get its unit.
  const reaches = (size: number, at: number): boolean => {
    const smaller = units[at + 1]?.[1] ?? 1;
    return rounded(smaller) * smaller >= size;
  };
  const found = units.find(([, size], at) => reaches(size, at));
  if (found === undefined) return `${rounded(1)} ms`;
  return `${Math.max(1, rounded(found[1]))} ${found[0]}`;
}

/** The next bucket of the histograms ends at 300 s, so an estimate above this bound says little. */
export const latencyMsMax = 50_000;

/** A duration that was estimated from a histogram. */
export function latency(ms: number | null): string {
  return ms !== null && ms > latencyMsMax
    ? `over ${duration(latencyMsMax)}`
    : duration(ms);
}

/** Moves the code and the method of a failed call behind the words of the service. */
export function causeFirst(error: string): string {
  const [, code, method, cause] = failedCall.exec(error) ?? [];
  if (cause === undefined) return error;
  return `${cause} (${code ? `${code} in` : "in"} ${method})`;
}

/** Spells out the characters that set the direction of text. In a name, they would turn the words around it. */
export function visible(text: string): string {
  return text.replace(
    /[\u202a-\u202e\u2066-\u2069]/g,
    (mark) => `\\u${mark.charCodeAt(0).toString(16)}`,
  );
}

export function ago(atMs: number | undefined, nowMs: number): string {
  if (atMs === undefined) return "–";
  return nowMs - atMs < 1_000 ? "just now" : `${duration(nowMs - atMs)} ago`;
}

export function timeOfDay(atMs: number): string {
  return new Date(atMs).toLocaleTimeString();
}

export function dayAndTime(atMs: number): string {
  return new Date(atMs).toLocaleString(undefined, {
    month: "short",
    day: "numeric",
    hour: "numeric",
    minute: "2-digit",
  });
}

/** "a, b, c and 4 more". */
export function some(
  names: readonly string[],
  total = names.length,
  namesMax = 3,
): string {
  const first = names.slice(0, namesMax);
  const more = total - first.length;
  return first.join(", ") + (more > 0 ? ` and ${count(more)} more` : "");
}
