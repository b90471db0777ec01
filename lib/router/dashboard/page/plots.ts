/** Draws rate, backlog, age and latency over time. The pointer selects the same moment in all plots. */
import type { Point, Trend } from "../types.ts";
import { changed, live } from "./connection.ts";
import { h, svg } from "./dom.ts";
import {
  count,
  duration,
  latency,
  latencyMsMax,
  rate,
  timeOfDay,
} from "./format.ts";

/** A plot covers the first of these times that has room for all points. */
const spansMs = [1, 2, 3, 5, 10, 15, 20, 30, 45, 60].map((minutes) =>
  minutes * 60_000
);
/** Points that are further apart are not connected. */
const gapMs = 60_000;

/** The position of the pointer in a plot, from 0 to 1. */
let pointer: number | undefined;

interface Plot {
  readonly title: string;
  readonly field: "rate" | "waiting" | "oldestMs" | "p99Ms";
  readonly format: (value: number) => string;
}

interface Timeline {
  readonly points: readonly Point[];
  readonly spanMs: number;
  readonly selected: Point;
  /** From 0 to 100. */
  readonly xOf: (point: Point) => number;
}

/** `isCall` is true for a stage that calls a service. */
export function plots(trend: Trend, nowMs: number, isCall = false): Element {
  const timeline = timelineOf(trend, nowMs);
  const all: Plot[] = [
    {
      title: `Records ${isCall ? "processed" : "settled"}${windowText()}`,
      field: "rate",
      format: rate,
    },
    { title: "Records in flight", field: "waiting", format: count },
    { title: "Oldest record", field: "oldestMs", format: duration },
    {
      title: isCall ? "Duration of calls" : "Arrival to settlement",
      field: "p99Ms",
      format: latency,
    },
  ];
  return h("div.plots", {}, all.map((each) => plot(each, timeline)));
}

/** The time over which each rate of the page is counted. */
function windowText(): string {
  const { rateWindowMs } = live.frame!;
  const isPresent = pointer === undefined && rateWindowMs > 0;
  return isPresent ? `, last ${duration(rateWindowMs)}` : "";
}

function timelineOf(trend: Trend, nowMs: number): Timeline {
  const points = [...trend.points, { ...trend.now, atMs: nowMs }].filter((
    { atMs },
  ) => nowMs - atMs <= spansMs.at(-1)!);
  const spanMs = spansMs.find((ms) => nowMs - points[0]!.atMs <= ms)!;
  const xOf = ({ atMs }: Point) => 100 - 100 * (nowMs - atMs) / spanMs;
  const distance = (point: Point) =>
    Math.abs(xOf(point) - 100 * (pointer ?? 1));
  const selected = points.reduce((a, b) => distance(a) < distance(b) ? a : b);
  return { points, spanMs, selected, xOf };
}

function plot({ title, field, format }: Plot, timeline: Timeline): Element {
  const { points, spanMs, selected, xOf } = timeline;
  const peak = Math.max(...points.map((point) => point[field] ?? 0));
  const value = selected[field];
  const isLatency = field === "p99Ms";
  const top = isLatency ? Math.min(peak, latencyMsMax) : peak;
  const { line, area } = pathsOf(timeline, field, top);
  const drawing = svg(
    "svg",
    {
      viewBox: "0 0 100 100",
      preserveAspectRatio: "none",
      "aria-hidden": true,
      onpointermove: ({ currentTarget, clientX }) => {
        const { left, width } = (currentTarget as Element)
          .getBoundingClientRect();
        pointAt((clientX - left) / width);
      },
      onpointerleave: () => pointAt(undefined),
    },
    svg("path.area", { d: area }),
    svg("path.line", { d: line }),
    isLatency &&
      svg("path.line.median", { d: pathsOf(timeline, "p50Ms", top).line }),
    pointer !== undefined &&
      svg("path.cursor", { d: `M${xOf(selected)} 0V100` }),
  );
  const axis = [
    `${duration(spanMs)} ago`,
    `peak ${format(peak)}`,
    pointer === undefined ? "now" : timeOfDay(selected.atMs),
  ];
  return h(
    `figure.card.plot.${field}`,
    {},
    h("figcaption.dim", {}, title),
    h(
      "div",
      {},
      h("strong", {}, value === null ? "–" : format(value)),
      isLatency && value !== null &&
        h("small.dim", {}, ` p99 · median ${latency(selected.p50Ms)}`),
    ),
    drawing,
    h("div.axis.dim", {}, axis.map((text) => h("span", {}, text))),
  );
}

function pointAt(position: number | undefined): void {
  pointer = position;
  changed();
}

function pathsOf(
  { points, xOf }: Timeline,
  field: keyof Point,
  top: number,
): { line: string; area: string } {
  const runs: (readonly [x: number, y: number])[][] = [];
  let lastMs = -Infinity;
  for (const point of points) {
    const value = point[field];
    if (value !== null) {
      if (point.atMs - lastMs > gapMs) runs.push([]);
      const share = Math.min(1, value / (top || 1));
      runs.at(-1)!.push([xOf(point), 100 - 94 * share]);
    }
    lastMs = value === null ? -Infinity : point.atMs;
  }
  return {
    // "h0" draws a single point as a dot.
    line: runs.map((run) => `M${run.join("L")}h0`).join(""),
    area: runs.map((run) => `M${run.join("L")}V100H${run[0]![0]}Z`).join(""),
  };
}
