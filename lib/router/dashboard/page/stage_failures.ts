/** The recent errors of the selected stage, and the records that it is stuck on. They are fetched after each frame. */
import type { ErrorRow, Frame, StageFailures, StuckRow } from "../types.ts";
import { call, changed, live } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { ago, causeFirst, duration, plural } from "./format.ts";
import { failureOf, LastOutcome } from "./outcomes.ts";
import { leftOut, notice } from "./widgets.ts";

let selected: {
  readonly pipeline: string;
  readonly stage: string;
  /** The frame after which the router was last asked. */
  frame?: Frame | undefined;
  isAsking?: boolean;
  answer?: StageFailures | Error;
  /** The record of the latest press of "Set aside", unless that has failed. */
  aside?: string | undefined;
  readonly outcome: LastOutcome;
} | undefined;

/** Forgets the records if the user leaves the stage or loses the role. */
export async function followFailures(): Promise<void> {
  const { frame, session, route: { view, pipeline, stage } } = live;
  if (!session?.mayOperate || view !== "pipeline" || !pipeline || !stage) {
    selected = undefined;
    return;
  }
  if (selected?.pipeline !== pipeline || selected.stage !== stage) {
    selected = { pipeline, stage, outcome: new LastOutcome() };
  }
  const into = selected;
  if (into.isAsking || into.frame === frame) return;
  into.frame = frame;
  into.isAsking = true;
  into.answer = await call<StageFailures>("errors", { pipeline, stage })
    .catch((error: Error) => error);
  into.isAsking = false;
  changed();
}

export function stageFailures(nowMs: number): Child {
  const answer = selected?.answer;
  if (answer === undefined) return undefined;
  if (answer instanceof Error) {
    return notice(
      "warn",
      `Cannot get the errors of the stage: ${answer.message}`,
    );
  }
  const { errors, stuck, warnings } = answer;
  return h(
    "div.stack",
    {},
    selected?.outcome.notice(),
    stuck.rows.map(stuckRecord),
    leftOut(stuck),
    h(
      "section.card.errors",
      {},
      h("h2", {}, "Recent errors"),
      warnings.map((text) => notice("warn", text)),
      errors.length === 0 && h("p.dim", {}, "No error is known."),
      errors.map((error) => recentError(error, nowMs)),
    ),
  );
}

function stuckRecord(
  { place, reason, attempts, waitedMs, fields, payload, recordName }: StuckRow,
): Element {
  const facts = [place, `for ${duration(waitedMs)}`];
  if (attempts > 0) facts.push(plural(attempts, "failed attempt"));
  return h(
    "section.card.stuck",
    { key: JSON.stringify([place, recordName]) },
    h(
      "div.bar",
      {},
      h("h2", {}, "Stuck on this record"),
      h("span.dim.end", {}, facts.join(" · ")),
      recordName && asideButton(recordName),
    ),
    notice(
      reason ? "bad" : "warn",
      causeFirst(reason) || "Its call has no answer yet.",
    ),
    attempts === 0 &&
      h(
        "p.dim",
        {},
        "It is the oldest record here, and need not be the cause.",
      ),
    h("pre", {}, payload || "(no payload)"),
    h(
      "dl",
      {},
      fields.map((
        [name, value],
      ) => [h("dt.dim", {}, name), h("dd", {}, value)]),
    ),
  );
}

function asideButton(record: string): Element {
  const into = selected!;
  const { pipeline, outcome } = into;
  const onclick = async (): Promise<void> => {
    into.aside = record;
    outcome.set(undefined);
    changed();
    try {
      await call("aside", { pipeline, record }, { method: "POST" });
      const title = `Record ${record} is now a dead letter.`;
      outcome.set({ tone: "good", title });
    } catch (error) {
      into.aside = undefined;
      outcome.set(failureOf(error as Error));
    }
    changed();
  };
  const disabled = into.aside === record;
  const title = `Makes record ${record} a dead letter`;
  return h("button", { disabled, onclick, title }, "Set aside");
}

function recentError(
  { reason, places, firstMs, lastMs }: ErrorRow,
  nowMs: number,
): Element {
  const first = ago(firstMs, nowMs);
  const last = ago(lastMs, nowMs);
  const facts = [last, first !== last && `first ${first}`, places.join(", ")];
  return h(
    "div",
    {},
    h("small.dim", {}, facts.filter(Boolean).join(" · ")),
    h("p", {}, causeFirst(reason)),
  );
}
