/** The banner. It leads with the worst fact, and then says how far behind the sources are. */
import type { Amount, Figures, PipelineGraph, PipelineRow } from "../types.ts";
import { h } from "./dom.ts";
import { duration, lag, plural } from "./format.ts";
import { lateMs } from "./graph.ts";
import type { Tone } from "./widgets.ts";

type Fact = readonly [tone: Tone, lead: string, detail?: string];

/** The router sends the graphs of the pipelines in trouble first. */
export function headline(
  graphs: readonly PipelineGraph[],
  rows: readonly PipelineRow[],
  lags: readonly Amount[],
  { waiting, oldestMs }: Figures,
): Element {
  const [worst, ...others] = failures(graphs, rows);
  const behind = lag(lags);
  const pace = oldestMs < lateMs ? "calm" : "warn";
  const letters = rows.reduce((sum, row) => sum + row.deadLetters, 0);
  const candidates: readonly (Fact | false | undefined)[] = [
    worst,
    others.length > 0 &&
    ["bad", `${plural(others.length, "more problem")} below.`],
    behind !== "" && [pace, `Behind by ${behind} at the sources.`],
    waiting > 0 && [pace, `${plural(waiting, "record")} in flight.`],
    oldestMs > 0 &&
    [pace, `The oldest record has waited ${duration(oldestMs)}.`],
    letters > 0 &&
    ["warn", `${plural(letters, "dead letter")} to replay or discard.`],
  ];
  const facts = candidates.filter((fact) => !!fact);
  const [
    [tone, lead, detail] = ["good", "No record is known to wait."],
    ...rest
  ] = ["bad", "warn", "calm"].flatMap((tone) =>
    facts.filter(([its]) => its === tone)
  );
  return h(
    `p.notice.headline.${tone}`,
    {},
    h("b", {}, lead),
    [detail, ...rest.map(([, text]) => text)].map((text) => text && ` ${text}`),
  );
}

/** Missed data comes first, then stages that cannot work, then tables that a mirror lacks. */
function failures(
  graphs: readonly PipelineGraph[],
  rows: readonly PipelineRow[],
): Fact[] {
  return [
    ...graphs.flatMap(({ id, gaps }) =>
      gaps.map((
        { stage },
      ): Fact => ["bad", `Stage "${stage}" of "${id}" has missed data.`])
    ),
    ...graphs.flatMap(({ id, stages }) =>
      stages.flatMap(({ id: stage, troubles }) =>
        troubles.slice(0, 1).map(({ reason }): Fact => [
          "bad",
          `Stage "${stage}" of "${id}" cannot work:`,
          reason.replace(/^[A-Z_]+: /, "").replace(/\.?$/, "."),
        ])
      )
    ),
    ...rows.slice(graphs.length).filter(({ isTroubled }) => isTroubled)
      .map(({ id }): Fact => ["bad", `Pipeline "${id}" is in trouble.`]),
    ...rows.filter(({ tablesLeftOut }) => tablesLeftOut > 0).map((
      { id, tablesLeftOut },
    ): Fact => [
      "bad",
      `Mirror "${id}" leaves out ${plural(tablesLeftOut, "table")}.`,
    ]),
  ];
}
