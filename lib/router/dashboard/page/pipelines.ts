/** The overview, and the view of one pipeline. */
import type {
  Amount,
  Figures,
  MirrorRow,
  Overview,
  PipelineGraph,
  PipelineRow,
  PipelineView,
} from "../types.ts";
import { live } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import {
  ago,
  causeFirst,
  count,
  duration,
  lag,
  latency,
  plural,
  rate,
  size,
} from "./format.ts";
import { graph, isCause } from "./graph.ts";
import { passingRecords } from "./passing_records.ts";
import { pauseButton, pauseOutcome } from "./pause.ts";
import { fileAndHistory } from "./pipeline_file.ts";
import { plots } from "./plots.ts";
import { stageFailures } from "./stage_failures.ts";
import { searchField } from "./search.ts";
import {
  badge,
  type Column,
  empty,
  heading,
  leftOut,
  link,
  notice,
  pageLinks,
  severityTones,
  table,
} from "./widgets.ts";

const figureColumns: readonly Column<
  Figures & { readonly lags: readonly Amount[] }
>[] = [
  ["Rate", (row) => rate(row.rate), "number"],
  ["In flight", (row) => count(row.waiting), "number"],
  ["Lag", ({ lags }) => lag(lags) || (lags.length > 0 ? "0" : "–"), "number"],
  ["Oldest", (row) => duration(row.oldestMs || null), "number"],
  ["Median", (row) => latency(row.p50Ms), "number"],
  ["p99", (row) => latency(row.p99Ms), "number"],
];

export function overview(
  { trend, pipelines, graphs }: Overview,
  nowMs: number,
): Child {
  const rest = pipelines.rows.slice(graphs.length);
  return [
    heading(
      "Pipelines",
      badge("calm", count(pipelines.total)),
      searchField("find", "Find a pipeline"),
    ),
    pipelines.total > 0 &&
    backlog(trend.lags, trend.now),
    plots(trend, nowMs),
    pipelines.total === 0 &&
    empty(
      live.route.find
        ? "No pipeline has this text in its id, name or description."
        : [
          "No pipelines yet. Add one with ",
          h("code", {}, "conveyor apply -f FILE"),
        ],
    ),
    graphs.map((each) =>
      h(
        "section.card",
        { key: each.id },
        h("div.bar", {}, h("h2", {}, pipelineLink(each)), summary(each)),
        graph(each),
        bottlenecks(each),
      )
    ),
    rest.length > 0 && table(rest, (row) => row.id, [
      ["Pipeline", pipelineLink],
      ["State", stateOf],
      ...figureColumns,
      ["Dead letters", (row) => lettersLink(row.deadLetters, row.id), "number"],
    ]),
    pageLinks(pipelines),
  ];
}

export function pipelineView(view: PipelineView, nowMs: number): Child {
  const { graph: shown, trend, sources, mirrors } = view;
  const { id: pipeline, stages } = shown;
  const selected = stages.find(({ id }) => id === live.route.stage);
  const tables = mirrors.map((each) => mirror(each, shown, nowMs));
  const isPartial = shown.tablesLeftOut > 0;
  return [
    heading(pipeline, summary(shown), pauseButton(shown)),
    pauseOutcome(),
    // Most sources of a paused pipeline have no known lag.
    (shown.enabled || lag(shown.lags) !== "") && backlog(shown.lags, shown),
    isPartial && tables,
    h(
      "section.card",
      {},
      graph(shown, selected?.id),
      bottlenecks(shown),
    ),
    h(
      "div.bar",
      {},
      h("h2", {}, selected ? `Stage ${selected.id}` : "Whole pipeline"),
      selected
        ? link({ view: "pipeline", pipeline }, "Show the whole pipeline")
        : h(
          "span.dim",
          {},
          "Select a stage to see its errors, plots and records.",
        ),
    ),
    selected && stageFailures(nowMs),
    plots(trend, nowMs, selected && selected.type !== "source"),
    selected && passingRecords(),
    table(stages, (row) => row.id, [
      [
        "Stage",
        ({ id }) => link({ view: "pipeline", pipeline, stage: id }, id),
      ],
      ["Type", (row) => row.type],
      ["Served by", (row) => row.worker],
      ...figureColumns,
      [
        "Written",
        (row) => row.type === "sink" ? count(row.written) : "–",
        "number",
      ],
      ["Filtered", (row) => count(row.filtered), "number"],
      ["Errors", (row) => count(row.errors), "number"],
      [
        "Dead letters",
        (row) => lettersLink(row.deadLetters, pipeline, row.id),
        "number",
      ],
    ]),
    !isPartial && tables,
    sources.length > 0 &&
    h(
      "div.bar",
      {},
      h("h2", {}, "Offsets of sources"),
      sources.map((source) => link({ view: "source", source }, source)),
    ),
    fileAndHistory(view, nowMs),
  ];
}

const phaseTones = {
  "left out": "bad",
  queued: "calm",
  copying: "warn",
  following: "good",
  paused: "calm",
  unknown: "warn",
} as const;

function mirror(
  { stageId, atMs, heldBytes, tables }: MirrorRow,
  { activity }: PipelineRow,
  nowMs: number,
): Child {
  // A source follows its tables also while no change gets to the target.
  const stands = activity === "waiting" || activity === "held up";
  const toneOf = (phase: keyof typeof phaseTones) =>
    phase === "following" && stands ? "calm" : phaseTones[phase];
  return [
    h(
      "div.bar",
      {},
      h("h2", {}, `Tables of stage ${stageId}`),
      h(
        "span.dim",
        {},
        heldBytes > 0 && `The slot holds ${size(heldBytes)} of WAL. `,
        `Reported ${ago(atMs, nowMs)}.`,
      ),
    ),
    table(tables.rows, (row) => row.name, [
      ["Table", (row) => row.name],
      ["Phase", ({ phase }) => badge(toneOf(phase), phase)],
      [
        "Rows copied",
        (row) => row.phase === "copying" ? count(row.rowsCopied) : "–",
        "number",
      ],
      [
        "Of about",
        (row) => row.rowsEstimated ? count(row.rowsEstimated) : "–",
        "number",
      ],
      ["Waits for", (row) => row.waitsFor],
    ]),
    leftOut(tables),
  ];
}

function pipelineLink({ id }: PipelineRow): Element {
  return link({ view: "pipeline", pipeline: id }, id);
}

function lettersLink(letters: number, pipeline: string, stage = ""): Child {
  const isKnown = live.frame!.hasAllLetters;
  if (letters === 0) return isKnown ? "0" : "unknown";
  const text = isKnown ? count(letters) : `at least ${count(letters)}`;
  return link({ view: "letters", pipeline, stage }, text);
}

function stateOf(row: PipelineRow): Child {
  const { severity, tablesLeftOut } = row;
  const words = tablesLeftOut > 0
    ? `${plural(tablesLeftOut, "table")} left out`
    : severity === "critical"
    ? "in trouble"
    : "needs attention";
  const activity = activityText(row);
  const tone = activity === "flowing" && !severity ? "good" : "calm";
  return [
    severity && [badge(severityTones[severity], words), " "],
    activity && badge(tone, activity),
    row.tablesToCopy > 0 &&
    [" ", badge("warn", `${plural(row.tablesToCopy, "table")} to copy`)],
    row.rejected > 0 &&
    [" ", badge("warn", `${plural(row.rejected, "record")} rejected`)],
  ];
}

function activityText({ activity, waiting, lags }: PipelineRow): string {
  if (activity !== "paused") return activity;
  if (lag(lags) !== "") return `paused, behind by ${lag(lags)}`;
  return waiting > 0
    ? `paused with ${plural(waiting, "record")} in flight`
    : activity;
}

function backlog(
  lags: readonly Amount[],
  { waiting, oldestMs }: Figures,
): Child {
  const behind = lag(lags);
  const facts = [
    behind
      ? `Behind by ${behind}, counting all that is not settled.`
      : waiting > 0 && `${plural(waiting, "record")} in flight.`,
    oldestMs > 0 && `The oldest record has waited ${duration(oldestMs)}.`,
  ];
  return h(
    "p.dim.backlog",
    {},
    facts.filter(Boolean).join(" ") || "No record is known to wait.",
  );
}

function fillText(fill: PipelineGraph["bufferFill"]): string {
  if (fill?.oldestMs === undefined) return "";
  const since = new Date(fill.oldestMs).toLocaleString();
  const held = `${size(fill.bytes)} of ${size(fill.capacityBytes)}`;
  const waiting = size(fill.waitingBytes);
  return `: ${held}, back to ${since}, with ${waiting} not settled`;
}

function summary(shown: PipelineGraph): Child {
  const { id: pipeline, deadLetters, buffer, description, version } = shown;
  const facts = [
    description,
    `${count(shown.written)} written, ${count(shown.filtered)} filtered`,
    buffer && `${buffer} buffer${fillText(shown.bufferFill)}`,
    `version ${version}`,
  ];
  return [
    shown.isMirror && badge("calm", "mirror"),
    stateOf(shown),
    deadLetters > 0 &&
    link(
      { view: "letters", pipeline },
      badge("warn", plural(deadLetters, "dead letter")),
    ),
    h("span.dim.end", {}, facts.filter(Boolean).join(" · ")),
  ];
}

/** Why the pipeline is no faster. Its problems are in the banner. */
function bottlenecks({ stages }: PipelineGraph): Child {
  return stages.map(({ id, troubles, limits, failure }) => [
    limits.map(({ reason, places }) =>
      notice(
        "calm",
        h("b", {}, `Stage ${id} limits the pipeline: `),
        reason,
        h("span.dim", {}, ` (${places.join(", ")})`),
      )
    ),
    failure && troubles.length === 0 &&
    notice(
      "warn",
      h("b", {}, `The calls of stage ${id} fail: `),
      causeFirst(failure),
    ),
    !failure && troubles.length + limits.length === 0 && isCause(id, stages) &&
    notice(
      "calm",
      h("b", {}, `Records wait for stage ${id}. `),
      "It reports no failure, and is the last stage with a backlog.",
    ),
  ]);
}
