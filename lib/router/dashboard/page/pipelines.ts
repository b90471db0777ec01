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
import { ago, count, duration, lag, plural, rate, size } from "./format.ts";
import { graph, isCause, lateMs } from "./graph.ts";
import { headline } from "./headline.ts";
import { passingRecords } from "./passing_records.ts";
import { pauseButton, pauseWarnings } from "./pause.ts";
import { fileAndHistory } from "./pipeline_file.ts";
import { plots } from "./plots.ts";
import { stageFailures } from "./stage_failures.ts";
import {
  badge,
  type Column,
  empty,
  heading,
  leftOut,
  link,
  notice,
  searchField,
  table,
} from "./widgets.ts";

const figureColumns: readonly Column<
  Figures & { readonly lags: readonly Amount[] }
>[] = [
  ["Rate", (row) => rate(row.rate), "number"],
  ["Waiting", (row) => count(row.waiting), "number"],
  ["Lag", ({ lags }) => lag(lags) || (lags.length > 0 ? "0" : "–"), "number"],
  ["Oldest", (row) => duration(row.oldestMs || null), "number"],
  ["Median", (row) => duration(row.p50Ms), "number"],
  ["p99", (row) => duration(row.p99Ms), "number"],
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
    headline(graphs, pipelines.rows, trend.lags, trend.now),
    plots(trend, nowMs),
    pipelines.total === 0 &&
    empty(
      live.route.find ? "No pipeline has this text in its id." : [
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
        gaps(each),
        troubles(each),
      )
    ),
    rest.length > 0 && table(rest, [
      ["Pipeline", pipelineLink],
      ["State", stateOf],
      ...figureColumns,
      ["Dead letters", (row) => lettersLink(row.deadLetters, row.id), "number"],
    ]),
    leftOut(pipelines),
  ];
}

export function pipelineView(view: PipelineView, nowMs: number): Child {
  const { graph: shown, trend, sources, mirrors } = view;
  const { id: pipeline, stages } = shown;
  const selected = stages.find(({ id }) => id === live.route.stage);
  const tables = mirrors.map((each) => mirror(each, nowMs));
  const isPartial = shown.tablesLeftOut > 0;
  return [
    heading(pipeline, summary(shown), pauseButton(shown)),
    pauseWarnings(shown),
    // The lag of a disabled pipeline is not measured.
    shown.enabled && headline([shown], [shown], shown.lags, shown),
    isPartial && tables,
    h(
      "section.card",
      {},
      graph(shown, selected?.id),
      gaps(shown),
      troubles(shown),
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
    table(stages, [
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
} as const;

function mirror(
  { stageId, atMs, heldBytes, tables }: MirrorRow,
  nowMs: number,
): Child {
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
    table(tables.rows, [
      ["Table", (row) => row.name],
      ["Phase", ({ phase }) => badge(phaseTones[phase], phase)],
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
  return letters === 0
    ? "0"
    : link({ view: "letters", pipeline, stage }, count(letters));
}

function stateOf(
  { isTroubled, tablesLeftOut, enabled, rate, waiting, oldestMs }: PipelineRow,
): Child {
  const trouble = isTroubled ? badge("bad", "in trouble") : tablesLeftOut > 0 &&
    badge("bad", `${plural(tablesLeftOut, "table")} left out`);
  if (!enabled) return [trouble, " ", badge("calm", "paused")];
  if (trouble) return trouble;
  if (oldestMs >= lateMs) return badge("warn", "behind");
  if (rate > 0) return badge("good", "flowing");
  return waiting > 0 ? badge("warn", "waiting") : badge("calm", "idle");
}

function summary(shown: PipelineGraph): Child {
  const { id: pipeline, deadLetters, buffer, description, version } = shown;
  const facts = [
    description,
    shown.enabled &&
    `${count(shown.written)} written, ${count(shown.filtered)} filtered`,
    buffer && `${buffer} buffer`,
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

function gaps(shown: PipelineGraph): Child {
  return shown.gaps.map(({ stage, summary }) =>
    notice("bad", h("b", {}, `Stage ${stage} has missed data. `), summary)
  );
}

function troubles({ stages }: PipelineGraph): Child {
  return stages.map(({ id, troubles, limits, conditionFailure, lagError }) => [
    troubles.map(({ reason, places }) =>
      notice(
        "bad",
        h("b", {}, `Stage ${id} waits. `),
        reason,
        h("span.dim", {}, ` (${places.join(", ")})`),
      )
    ),
    limits.map(({ reason, places }) =>
      notice(
        "calm",
        h("b", {}, `Stage ${id} limits the pipeline: `),
        reason,
        h("span.dim", {}, ` (${places.join(", ")})`),
      )
    ),
    troubles.length + limits.length === 0 && isCause(id, stages) &&
    notice(
      "warn",
      h("b", {}, `Records wait for stage ${id}. `),
      "It reports no failure, and is the last stage with a backlog.",
    ),
    lagError && troubles.length === 0 &&
    notice("warn", h("b", {}, `The lag of ${id} is unknown. `), lagError),
    conditionFailure &&
    notice(
      "warn",
      h("b", {}, `A condition behind ${id} counts as false. `),
      conditionFailure,
    ),
  ]);
}
