/** The banner shows the router's list of problems. It is green only if a current list is empty. */
import type { Frame, ProblemRow, Rows } from "../types.ts";
import { live, narrowScreen } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import {
  causeFirst,
  count,
  dayAndTime,
  duration,
  plural,
  some,
} from "./format.ts";
import {
  badge,
  leftOut,
  link,
  severityTones,
  type Tone,
  withCommands,
} from "./widgets.ts";

export function banner(frame: Frame): Element {
  const { problems: { open, ended }, nowMs } = frame;
  const [tone, title] = titleOf(frame);
  const shown = unfoldedRows(frame);
  const list = (rows: readonly ProblemRow[]) =>
    rows.length > 0 && h("ol", {}, rows.map((row) => problem(row, nowMs)));
  return h(
    `section.card.banner.${tone}`,
    { "aria-label": "Problems" },
    h("div.bar", {}, h("h2", { role: "status" }, title), tally(open)),
    list(open.rows.slice(0, shown)),
    open.total > shown && h(
      "details.more",
      {},
      h(
        "summary",
        {},
        shown > 0
          ? plural(open.total - shown, "more problem")
          : "Show the problems",
      ),
      list(open.rows.slice(shown)),
      leftOut(open),
    ),
    ended.total > 0 && h(
      "details.ended",
      {},
      h("summary", {}, plural(ended.total, "ended problem")),
      list(ended.rows),
      leftOut(ended),
    ),
  );
}

function titleOf(
  { problems: { open, isUndecided }, longWaitMs, view }: Frame,
): readonly [Tone, string] {
  if (live.isLost || live.wasHidden) {
    return ["calm", "The present problems are unknown"];
  }
  if (open.total > 0) {
    const severity = open.rows[0]?.severity ?? "warning";
    return [severityTones[severity], plural(open.total, "open problem")];
  }
  if (isUndecided) return ["calm", "Checking for problems"];
  if (longWaitMs > 0) {
    const wait = duration(longWaitMs);
    return ["calm", `No problem is open, but a record has waited ${wait}`];
  }
  const scope = view.kind === "pipeline" ? " in this pipeline" : "";
  return ["good", `No open problems${scope}`];
}

/** The banner must leave room for the page that the user has opened, and for the result of a search. */
function unfoldedRows({ view: { kind } }: Frame): number {
  if (live.route.find) return 0;
  if (kind !== "overview" && kind !== "pipeline") return 1;
  return narrowScreen.matches ? 3 : 5;
}

function tally({ rows, total }: Rows<ProblemRow>): Child {
  const { critical, warning } = Object.groupBy(rows, (row) => row.severity);
  return critical && warning && h(
    "span.dim",
    {},
    `${count(critical.length)} critical, `,
    plural(total - critical.length, "warning"),
  );
}

function problem(row: ProblemRow, nowMs: number): Element {
  const { kind, severity, pipeline, stage, text, detail, advice, places } = row;
  const isOpen = row.endedAtMs === undefined;
  const view = kind.startsWith("dead_letters") ? "letters" : "pipeline";
  const facts = [timeOf(row, nowMs), some(places)].filter(Boolean);
  return h(
    "li",
    { key: JSON.stringify([kind, pipeline, stage]), "data-kind": kind },
    badge(isOpen ? severityTones[severity] : "calm", severity),
    h(
      "p.what",
      {},
      pipeline &&
        link({ view, pipeline, stage }, pipeline, stage && ` / ${stage}`),
      " ",
      text,
    ),
    h(
      "small.dim",
      {},
      facts.join(" · "),
      row.service &&
        [
          " · ",
          link(
            { view: "services", find: row.service },
            `service ${row.service}`,
          ),
        ],
    ),
    detail && h("p.detail", {}, causeFirst(detail)),
    isOpen && advice &&
      h("p.dim", {}, h("b", {}, "Next step: "), withCommands(advice)),
  );
}

function timeOf({ beganAtMs, endedAtMs }: ProblemRow, nowMs: number): string {
  if (beganAtMs === undefined) return "";
  // The clock of another router can be ahead.
  const lasted = duration(Math.max(1_000, (endedAtMs ?? nowMs) - beganAtMs));
  return endedAtMs === undefined
    ? `for ${lasted}`
    : `${dayAndTime(beganAtMs)}, for ${lasted}`;
}
