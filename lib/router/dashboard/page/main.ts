/** The page of the dashboard. After each change, it draws everything again from the latest frame. */
import type { Frame } from "../types.ts";
import { banner } from "./banner.ts";
import { nodesView, servicesView, sourceView } from "./cluster.ts";
import { connect, live, narrowScreen, watch } from "./connection.ts";
import { type Child, h, render } from "./dom.ts";
import { rough, some, timeOfDay, visible } from "./format.ts";
import { followLetters } from "./letter_listing.ts";
import { lettersView } from "./letters.ts";
import {
  loginButton,
  loginForm,
  loginNotices,
  noteUsedLink,
  otherTokenStep,
} from "./login.ts";
import { followRecords } from "./passing_records.ts";
import { followPause } from "./pause.ts";
import { followReplays } from "./replays.ts";
import { followFile } from "./pipeline_file.ts";
import { overview, pipelineView } from "./pipelines.ts";
import { hrefOf } from "./route.ts";
import { followSearch, takeSearchKey } from "./search.ts";
import { followFailures } from "./stage_failures.ts";
import { badge, empty, notice } from "./widgets.ts";

const tabs = [
  { key: "1", view: "", title: "Pipelines" },
  { key: "2", view: "letters", title: "Dead letters" },
  { key: "3", view: "services", title: "Services" },
  { key: "4", view: "nodes", title: "Nodes" },
] as const;

function draw(): void {
  const { frame, session, isLost, refusal } = live;
  render(document.body, [
    header(),
    h(
      "main",
      {},
      h(
        "div.stack",
        { role: "alert" },
        refusal && session &&
          notice("bad", `${refusal.trim()}. `, otherTokenStep(session)),
        session && loginNotices(session),
        isLost &&
          notice(
            "bad",
            "The connection to the router is lost. Trying again. ",
            frame && `The figures are from ${timeOfDay(frame.nowMs)}.`,
          ),
      ),
      session && loginForm(session),
      frame &&
        h(
          isLost ? "div.stack.stale" : "div.stack",
          { key: frame.view.kind },
          banner(frame),
          frame.missing.total > 0 &&
            notice(
              "calm",
              `The figures leave out ${
                some(frame.missing.rows, frame.missing.total)
              }.`,
            ),
          viewOf(frame),
        ),
    ),
    h(
      "footer.dim",
      {},
      h("kbd", {}, "1"),
      " to ",
      h("kbd", {}, "4"),
      " views ",
      h("kbd", {}, "/"),
      " find ",
      h("kbd", {}, "t"),
      " theme",
    ),
  ]);
}

function header(): Element {
  const { frame, session, route, isLost } = live;
  const current = tabs.find(({ view }) => view === route.view) ?? tabs[0];
  document.title = `${visible(route.pipeline ?? current.title)} · Conveyor`;
  const tally = frame && letterTally(frame);
  const links = tabs.map(({ key, view, title }) =>
    h(
      "a",
      {
        href: hrefOf({ view }),
        "aria-current": view === current.view && "page",
        "aria-keyshortcuts": key,
      },
      title,
      view === "letters" && tally && badge("warn", tally),
    )
  );
  return h(
    "header",
    {},
    h("b.brand", {}, h("img", { src: "icon.svg", alt: "" }), "Conveyor"),
    h("nav", {}, session?.mayRead && links),
    h(
      "span.end",
      {},
      isLost
        ? badge("bad", "offline")
        : frame && badge("calm", `live · router ${frame.nodeId}`),
    ),
    h("button", { onclick: switchTheme }, "Theme"),
    session && loginButton(session),
  );
}

function letterTally({ deadLetters, hasAllLetters }: Frame): string {
  if (deadLetters === 0) return hasAllLetters ? "" : "?";
  return rough(deadLetters) + (hasAllLetters ? "" : "+");
}

function viewOf({ view, nowMs }: Frame): Child {
  switch (view.kind) {
    case "overview":
      return overview(view, nowMs);
    case "pipeline":
      return pipelineView(view, nowMs);
    case "letters":
      return lettersView(view, nowMs);
    case "services":
      return servicesView(view, nowMs);
    case "nodes":
      return nodesView(view);
    case "source":
      return sourceView(view, nowMs);
    case "error":
      return empty(view.message);
    default:
      return view satisfies never;
  }
}

/** Switches between the theme of the system and the other one. */
function switchTheme(): void {
  const { dataset } = document.documentElement;
  const system = matchMedia("(prefers-color-scheme: dark)").matches
    ? "dark"
    : "light";
  const other = system === "dark" ? "light" : "dark";
  dataset.theme = dataset.theme === other ? "" : other;
  localStorage.setItem("theme", dataset.theme);
}

function onKey(event: KeyboardEvent): void {
  const { key, target, ctrlKey, metaKey, altKey } = event;
  if (ctrlKey || metaKey || altKey) return;
  if (takeSearchKey(event)) return event.preventDefault();
  if (target instanceof HTMLInputElement) {
    if (key === "Escape") target.blur();
    return;
  }
  const tab = tabs.find((each) => each.key === key);
  if (tab) location.hash = hrefOf({ view: tab.view });
  else if (key === "t") switchTheme();
  else return;
  event.preventDefault();
}

/** By the second click of a double click, the first can have moved another thing under the pointer. */
function dropSecondClick(event: MouseEvent): void {
  const isAction = (event.target as Element).closest("main :is(a, button)");
  if (event.detail < 2 || !isAction) return;
  event.preventDefault();
  event.stopPropagation();
}

addEventListener("click", dropSecondClick, { capture: true });
addEventListener("changed", followLetters);
addEventListener("changed", followReplays);
addEventListener("changed", followFile);
addEventListener("changed", followRecords);
addEventListener("changed", followFailures);
addEventListener("changed", followPause);
addEventListener("changed", draw);
addEventListener("changed", followSearch);
addEventListener("keydown", onKey);
addEventListener("hashchange", watch);
document.addEventListener("visibilitychange", watch);
document.addEventListener("visibilitychange", followRecords);
narrowScreen.addEventListener("change", watch);
noteUsedLink();
void connect();
document.documentElement.dataset.theme = localStorage.getItem("theme") ?? "";
