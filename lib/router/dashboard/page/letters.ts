/**
 * The view of dead letters. Their counts are live. Their records can be large, so they are loaded only when the page
 * of records may have changed.
 */
import type {
  Letter,
  LetterGroup,
  LetterPage,
  LettersView,
  ReplayTally,
} from "../types.ts";
import { call, changed, live } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { ago, count, plural } from "./format.ts";
import { type Route, searchOf } from "./route.ts";
import {
  badge,
  empty,
  heading,
  leftOut,
  link,
  notice,
  table,
} from "./widgets.ts";

/** The records of one route. */
interface Listing {
  readonly search: string;
  /** The number of dead letters in the last frame. */
  total: number;
  isStale: boolean;
  isLoading: boolean;
  page?: LetterPage;
  replay?: ReplayTally | "running";
}

let listing: Listing | undefined;

/** Loads the records that the present frame needs. Forgets them if it needs none. */
export function followLetters(): void {
  const { frame, session, route } = live;
  if (frame?.view.kind !== "letters" || !session?.mayOperate) {
    listing = undefined;
    return;
  }
  const search = searchOf(route);
  const total = frame.deadLetters;
  if (listing?.search !== search) {
    listing = { search, total, isStale: true, isLoading: false };
  }
  // New dead letters come last, so they do not change a full page.
  listing.isStale ||= total < listing.total ||
    total > listing.total && !listing.page?.hasMore;
  listing.total = total;
  if (listing.isStale && !listing.isLoading) void load(listing, route);
}

async function load(into: Listing, route: Route): Promise<void> {
  into.isStale = false;
  into.isLoading = true;
  into.page = await call<LetterPage>("letters", route).catch(({ message }) => ({
    letters: [],
    hasMore: false,
    warnings: [message],
  }));
  into.isLoading = false;
  changed();
}

async function replay(shown: Listing, selection: Route): Promise<void> {
  shown.replay = "running";
  changed();
  shown.replay = await call<ReplayTally>("replay", selection, {
    method: "POST",
  }).catch(({ message }) => ({ settled: 0, failed: 0, warnings: [message] }));
  shown.isStale = true;
  changed();
}

export function lettersView({ groups }: LettersView, nowMs: number): Child {
  const { pipeline, stage, code, after } = live.route;
  const filter = [pipeline, stage, code].filter(Boolean).join(" / ");
  const { letters = [], warnings = [], hasMore } = listing?.page ?? {};
  return [
    heading(
      "Dead letters",
      filter && badge("calm", filter),
      (filter || after) && link({ view: "letters" }, "Show all"),
    ),
    h("div.toast", { role: "status" }, replayNotice()),
    groups.total === 0 ? empty("No dead letters.") : table(groups.rows, [
      [
        "Pipeline",
        ({ pipeline }) => link({ view: "pipeline", pipeline }, pipeline),
      ],
      ["Stage", (row) => row.stage],
      [
        "Failure",
        ({ count: _, ...group }) =>
          link({ view: "letters", ...group }, group.code),
      ],
      ["Records", (row) => count(row.count), "number"],
      ["Action", replayAllButton, "number"],
    ]),
    leftOut(groups),
    listing === undefined &&
    notice(
      "calm",
      "To read and replay the records, ",
      live.session?.hasTokens
        ? "log in as an operator."
        : "start the router with --tokens-file, or with --http-addr on 127.0.0.1.",
    ),
    h("div.stack", {}, warnings.map((text) => notice("bad", text))),
    h("div.stack", {}, letters.map((each) => letterCard(each, nowMs))),
    hasMore &&
    link({ ...live.route, after: letters.at(-1)!.id }, "Newer dead letters"),
  ];
}

function replayNotice(): Child {
  if (listing?.replay === undefined) return false;
  if (listing.replay === "running") return notice("calm", "Replaying…");
  const { settled, failed, warnings } = listing.replay;
  return notice(
    warnings.length > 0 ? "bad" : "good",
    h("b", {}, `Replay: ${count(settled)} settled, ${count(failed)} failed. `),
    warnings.join(". "),
  );
}

function replayAllButton({ count, ...group }: LetterGroup): Child {
  const question = `Replay ${
    plural(count, "dead letter")
  } at stage ${group.stage} of ${group.pipeline}?`;
  return replayButton("Replay all", group, question);
}

function replayButton(text: string, selection: Route, question = ""): Element {
  return h("button", {
    disabled: listing === undefined || listing.replay === "running",
    onclick: () => {
      if (listing && (question === "" || confirm(question))) {
        void replay(listing, selection);
      }
    },
  }, text);
}

function letterCard(letter: Letter, nowMs: number): Element {
  const { id, nodeId, pipeline, stage } = letter;
  const history = [
    ago(letter.failedAtMs, nowMs),
    plural(letter.attempts, "attempt"),
    `router ${nodeId}`,
  ];
  const fields = [...letter.fields, ["dead letter", id]];
  return h(
    "article.card",
    { key: `${id}/${nodeId}` },
    h(
      "div.bar",
      {},
      h("b", {}, `${pipeline} / ${stage}`),
      badge("warn", letter.code),
      h("span.dim.end", {}, history.join(" · ")),
      replayButton("Replay", { pipeline, id, node: `${nodeId}` }),
    ),
    h("p", {}, letter.reason),
    h("pre", {}, letter.payload || "(no payload)"),
    h(
      "details",
      {},
      h("summary.dim", {}, "Identity and metadata"),
      h(
        "dl",
        {},
        fields.map((
          [name, value],
        ) => [h("dt.dim", {}, name), h("dd", {}, value)]),
      ),
    ),
  );
}
