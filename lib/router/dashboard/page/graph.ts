/** Draws a pipeline. Each stage is a link to its plots, and each edge is as thick as its share of the records. */
import type {
  EdgeRow,
  Layout,
  PipelineGraph,
  Position,
  StageRow,
} from "../types.ts";
import { h, svg } from "./dom.ts";
import {
  causeFirst,
  duration,
  lag,
  latency,
  plural,
  rate,
  rough,
} from "./format.ts";
import { hrefOf } from "./route.ts";
import { severityTones } from "./widgets.ts";

/** With an older record, a stage shows its age. */
const lateMs = 5_000;

const edgeWidthMin = 1.5;
const edgeWidthMax = 14;
/** A graph shrinks to fit its card. If it is wider than this many windows, it scrolls and stays readable. */
const shrunkWindowsMax = 1.4;

export function graph(
  { id, stages, edges, layout }: PipelineGraph,
  selected?: string,
): Element {
  if (layout === undefined) {
    return h(
      "p.dim",
      {},
      `With ${edges.length} edges, the pipeline is too large to draw.`,
    );
  }
  const { width, height, boxes, lines } = layout;
  const peak = Math.max(1, ...edges.map(({ rate }) => rate));
  return h(
    "div.graph.scrolls",
    {},
    svg(
      width <= shrunkWindowsMax * innerWidth ? "svg.fits" : "svg",
      {
        width,
        height,
        viewBox: `0 0 ${width} ${height}`,
        role: "group",
        "aria-label": `Graph of ${id}`,
      },
      edges.map((each, at) => edge(each, lines[at]!, peak)),
      stages.map((stage, at) =>
        svg(
          "foreignObject",
          { ...boxes[at] },
          stageBox(id, stage, stage.id === selected, isCause(stage.id, stages)),
        )
      ),
    ),
  );
}

/** True if late records wait for this stage. */
export function isCause(id: string, stages: readonly StageRow[]): boolean {
  return stages.some(({ waitsFor }) => waitsFor === id);
}

function edge(
  row: EdgeRow,
  { points, label, condition: box }: Layout["lines"][number],
  peak: number,
): Element {
  const width = edgeWidthMin + (edgeWidthMax - edgeWidthMin) * row.rate / peak;
  const condition = row.isConditional
    ? `, if ${row.condition || "a condition holds"}`
    : "";
  const { base, corners } = arrow(points.at(-2)!, points.at(-1)!, width);
  return svg(
    row.rate > 0 ? "g.edge.flows" : "g.edge",
    {},
    svg("title", {}, `${row.from} → ${row.to}${condition}`),
    svg("path", { d: curve(points.with(-1, base)), "stroke-width": width }),
    svg("polygon", {
      points: corners.map(({ x, y }) => `${x},${y}`).join(" "),
    }),
    svg("rect", {
      x: label.x - 28,
      y: label.y - 10,
      width: 56,
      height: 20,
      rx: 10,
      "stroke-dasharray": row.isConditional && "3 2",
    }),
    svg("text", { ...label }, rate(row.rate)),
    row.condition &&
      svg(
        "foreignObject",
        { ...box },
        h("p.condition", { title: row.condition }, row.condition),
      ),
  );
}

/** The head of a line of this width. The line ends at its base. */
function arrow(
  from: Position,
  tip: Position,
  width: number,
): { readonly base: Position; readonly corners: readonly Position[] } {
  const angle = Math.atan2(tip.y - from.y, tip.x - from.x);
  const [cos, sin] = [Math.cos(angle), Math.sin(angle)];
  const length = 8 + width / 2, half = 4 + width / 2;
  const at = (side: number): Position => ({
    x: tip.x - length * cos - side * sin,
    y: tip.y - length * sin + side * cos,
  });
  return { base: at(0), corners: [tip, at(half), at(-half)] };
}

/** A line through the points, with round corners. */
function curve(points: readonly Position[]): string {
  const middle = (a: Position, b: Position) =>
    `${(a.x + b.x) / 2} ${(a.y + b.y) / 2}`;
  return points.map((point, at) => {
    const [before, after] = [points[at - 1], points[at + 1]];
    const here = `${point.x} ${point.y}`;
    if (before === undefined) return `M${here}`;
    if (after === undefined) return `L${here}`;
    return `L${middle(before, point)}Q${here} ${middle(point, after)}`;
  }).join("");
}

function stageBox(
  pipeline: string,
  stage: StageRow,
  isSelected: boolean,
  isSlow: boolean,
): Element {
  const { id, type, worker, troubles: [trouble], deadLetters } = stage;
  const isLimit = stage.limits.length > 0;
  const reason = trouble && causeFirst(trouble.reason);
  const problem = reason?.replace(/^[A-Z_]+: /, "") ??
    (isSlow && !isLimit
      ? "Causes the wait"
      : deadLetters > 0
      ? plural(deadLetters, "dead letter")
      : "");
  const isWorking = !problem && !stage.failure && (stage.rate > 0 || isLimit);
  const tone = stage.severity
    ? severityTones[stage.severity]
    : isWorking
    ? "good"
    : "calm";
  const behind = lag(stage.lags, rough);
  const figure = (value: string, name: string) =>
    h("span", {}, h("b", {}, value), h("small", {}, name));
  return h(
    `a.stage.${tone}`,
    {
      href: hrefOf({ view: "pipeline", pipeline, stage: isSelected ? "" : id }),
      title: [id, worker, problem].join("\n").trim(),
      "aria-current": isSelected,
    },
    h("strong", {}, id),
    h("small", {}, `${type} · ${worker}`),
    h(
      "span.figures",
      {},
      figure(rate(stage.rate), "rate"),
      behind ? figure(behind, "lag") : [
        figure(rough(stage.waiting), "waiting"),
        // Latency counts only finished records, so it looks good while a stage is stuck.
        stage.oldestMs >= lateMs
          ? figure(duration(stage.oldestMs), "oldest")
          : figure(latency(stage.p99Ms), "p99"),
      ],
    ),
    problem
      ? h("small.problem", {}, problem)
      : isLimit
      ? h("small", {}, h("b", {}, "Limits the pipeline"))
      : stage.waitsFor && h("small", {}, `Waits for ${stage.waitsFor}`),
  );
}
