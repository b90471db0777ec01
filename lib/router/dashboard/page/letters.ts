/** The view of dead letters. An operator sees reasons and records. Others see only counts, as a reason can quote a record. */
import type {
  Letter,
  LetterGroup,
  LetterPage,
  LettersView,
  ReasonGroup,
} from "../types.ts";
import { live } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { loginStep } from "./login.ts";
import { ago, causeFirst, count, plural } from "./format.ts";
import { act, listing, loadWhole, refresh } from "./letter_listing.ts";
import { replayNotices } from "./replays.ts";
import { type Route, searchOf } from "./route.ts";
import { searchField } from "./search.ts";
import {
  badge,
  type Column,
  confirms,
  empty,
  heading,
  link,
  notice,
  pageLinks,
  table,
} from "./widgets.ts";

const placeColumns: readonly Column<LetterGroup>[] = [
  [
    "Pipeline",
    ({ pipeline }) => link({ view: "pipeline", pipeline }, pipeline),
  ],
  ["Stage", (row) => row.stage],
];
const countColumn: Column<LetterGroup> = [
  "Records",
  (row) => count(row.count),
  "number",
];

function groupKey({ pipeline, stage, code }: LetterGroup): string[] {
  return [pipeline, stage, code];
}

export function lettersView(view: LettersView, nowMs: number): Child {
  const { pipeline, stage, code, reason, before } = live.route;
  const filter = [pipeline, stage, code, reason].filter(Boolean).join(" / ");
  const { outcome, page } = listing ?? {};
  return [
    heading(
      "Dead letters",
      filter && badge("calm", filter),
      (filter || before) && link({ view: "letters" }, "Show all"),
      listing && searchField("find", "Find a text"),
    ),
    listing === undefined
      ? counts(view)
      : page
      ? records(page, view, nowMs)
      : empty("Looking for dead letters…"),
    h(
      "div.toast",
      { role: "status", key: "toast" },
      outcome?.notice(),
      listing && replayNotices(nowMs),
    ),
  ];
}

/** An empty list proves nothing if a router has not answered. */
function none(isKnown: boolean, find = ""): Element {
  if (!isKnown) return empty("The number of dead letters is unknown.");
  if (find) return empty("No dead letter has this text.");
  const { pipeline = "", stage, code, reason } = live.route;
  if (!stage && !code && !reason) return empty("No dead letters.");
  return empty(
    "No dead letters in this group. A record that fails with another error moves to another group. ",
    link({ view: "letters", pipeline }, "Show the other groups"),
  );
}

function counts({ groups }: LettersView): Child {
  return [
    groups.total === 0
      ? none(live.frame!.hasAllLetters)
      : table(groups.rows, groupKey, [
        ...placeColumns,
        ["Failure", (row) => row.code],
        countColumn,
      ]),
    pageLinks(groups),
    notice(
      "calm",
      "To read, replay and discard the records, ",
      loginStep(live.session),
    ),
  ];
}

/** A frame and a list are from different moments. So the number must have risen, and the list must lack the rise. */
function addedSince(page: LetterPage, view: LettersView): number {
  const risen = live.frame!.deadLetters - listing!.total;
  return Math.min(risen, view.count - page.searched);
}

function records(page: LetterPage, view: LettersView, nowMs: number): Child {
  const { groups, letters, warnings, hasMore } = page;
  const { find = "" } = live.route;
  const added = addedSince(page, view);
  return [
    h("div.stack", {}, warnings.map((text) => notice("bad", text))),
    groups.total === 0 ? none(warnings.length === 0, find) : table<ReasonGroup>(
      groups.rows,
      (row) => [...groupKey(row), row.reason],
      [
        ...placeColumns,
        [
          "Reason",
          ({ pipeline, stage, code, reason }) =>
            h(
              "span.reason",
              {},
              link(
                { view: "letters", pipeline, stage, code, reason, find },
                causeFirst(reason),
              ),
              h("small.dim", {}, ` ${code}`),
            ),
        ],
        countColumn,
        ["Latest", (row) => ago(row.failedAtMs, nowMs), "number"],
        ["Actions", groupActions, "number"],
      ],
    ),
    pageLinks(groups),
    h(
      "div.bar",
      {},
      page.count > 0 &&
        h("h2", {}, `${plural(page.count, "record")}, newest first`),
      added > 0 &&
        h(
          "button",
          { onclick: refresh },
          `Refresh: ${count(added)} more in the cluster`,
        ),
      page.count > 0 && h("span.end", {}, download(live.route, "Download all")),
    ),
    letters.length > 0 &&
    h("div.card.letters", {}, letters.map((each) => letterRow(each, nowMs))),
    hasMore &&
    link({ ...live.route, before: letters.at(-1)!.id }, "Older dead letters"),
  ];
}

function groupActions(group: ReasonGroup): Child {
  const { pipeline, stage, code, reason, upTo } = group;
  const { find = "" } = live.route;
  const selection = { pipeline, stage, code, reason, upTo, find };
  const what = `${
    plural(group.count, "dead letter")
  } at stage ${stage} of ${pipeline}`;
  return h(
    "span.actions",
    {},
    button("Replay all", "replay", selection, `Replay ${what}?\n\n${reason}`),
    button(
      "Discard all",
      "discard",
      selection,
      `Delete ${what} for good?\n\n${reason}`,
    ),
    download(selection, "Download"),
  );
}

function download(selection: Route, text: string): Element {
  const href = `api/download?${searchOf(selection)}`;
  return h("a", { href, download: "" }, text);
}

function button(
  text: string,
  action: "replay" | "discard",
  selection: Route,
  question = "",
): Element {
  return h("button", {
    disabled: listing?.isActing,
    onclick: () => {
      if (question === "" || confirms(question)) void act(action, selection);
    },
  }, text);
}

function letterRow(letter: Letter, nowMs: number): Element {
  const { id, nodeId, pipeline, stage } = letter;
  const history = [
    ago(letter.failedAtMs, nowMs),
    plural(letter.attempts, "attempt"),
    `router ${nodeId}`,
  ];
  const selection = { pipeline, id, node: `${nodeId}` };
  const whole = listing?.wholes.get(searchOf(selection));
  const shown = whole instanceof Error ? letter : whole ?? letter;
  const fields = [["failure", letter.code], ...shown.fields, [
    "dead letter",
    id,
  ]];
  return h(
    "article",
    { key: `${id}/${nodeId}` },
    h(
      "div.bar",
      {},
      h("b", {}, `${pipeline} / ${stage}`),
      h("p", {}, causeFirst(letter.reason)),
      h("span.dim.end", {}, history.join(" · ")),
      letter.isInUse ? badge("calm", "being replayed") : h(
        "span.actions",
        {},
        button("Replay", "replay", selection),
        button(
          "Discard",
          "discard",
          selection,
          `Delete this dead letter for good?\n\n${letter.reason}`,
        ),
      ),
    ),
    h("pre", {}, shown.payload || "(no payload)"),
    h(
      "details",
      {},
      h("summary.dim", { onclick: () => loadWhole(selection) }, "Details"),
      whole instanceof Error &&
        notice("warn", `Cannot load the whole record: ${whole.message}`),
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
