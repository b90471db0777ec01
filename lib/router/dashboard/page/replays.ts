/** Loads and shows the replays of the cluster. A replay is a job of a router, so it outlives the page. */
import type { ReplayList, ReplayView } from "../types.ts";
import { call, changed, live } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { ago, count, plural } from "./format.ts";
import { act, listing, refresh } from "./letter_listing.ts";
import { closableNotice } from "./outcomes.ts";
import { link, notice, type Tone } from "./widgets.ts";

const pollMs = 1_000;
/** How long the page shows the end of a replay, and how long if dead letters are left. */
const goodEndShownMs = 10 * 60_000;
const badEndShownMs = 24 * 3_600_000;
/** Good ends that the page shows. It leaves out the earlier ones. */
const goodEndsMax = 3;
/** Closed notices that the browser remembers. It forgets the oldest. */
const closedMax = 200;
const closedKey = "closed replays";

let list: ReplayList | undefined;
let isPolling = false;

/** Polls while the view of dead letters shows records. */
export async function followReplays(): Promise<void> {
  if (isPolling || listing === undefined) return;
  isPolling = true;
  while (listing !== undefined && !document.hidden) {
    await load();
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
  list = undefined;
  isPolling = false;
}

async function load(): Promise<void> {
  const before = list;
  const { pipeline = "" } = live.route;
  list = await call<ReplayList>("replays", { pipeline })
    .catch(({ message }) => ({ replays: [], warnings: [message] }));
  if (before && hasRunning(before) && !hasRunning(list)) {
    listing?.outcome.endCause("replay");
  }
  // A dead letter that fails again changes its row, but not the number of dead letters.
  if (before && statesOf(before) !== statesOf(list)) refresh();
  else changed();
}

/** A router that does not answer may have one. */
function hasRunning({ replays, warnings }: ReplayList): boolean {
  return warnings.length > 0 || replays.some(({ endMs }) => !endMs);
}

function statesOf({ replays }: ReplayList): string {
  return replays.map(({ id, endMs }) => `${id} ${endMs}`).join();
}

/** The running replays, and then those that have ended lately. */
export function replayNotices(nowMs: number): Child {
  const { replays = [], warnings = [] } = list ?? {};
  const ended = replays.filter((each) => hasRecentEnd(each, nowMs))
    .sort((a, b) => b.endMs! - a.endMs!);
  const good = ended.filter(isGood).slice(0, goodEndsMax);
  const shown = [
    ...replays.filter(({ endMs }) => !endMs),
    ...ended.filter((each) => !isGood(each) || good.includes(each)),
  ].filter((each) => !isClosed(each));
  return [
    shown.map((replay) => replayNotice(replay, nowMs)),
    warnings.map((text) => notice("bad", `Replays are unknown: ${text}`)),
  ];
}

function isGood({ endMs, failed, open, isStopped }: ReplayView): boolean {
  return failed === 0 && (endMs ? open === 0 : !isStopped);
}

/** True if the replay has ended with dead letters left, and its pipelines may still have some. */
function needsWork(replay: ReplayView): boolean {
  if (!replay.endMs || isGood(replay)) return false;
  const { frame, route } = live;
  if (frame?.view.kind !== "letters" || !frame.hasAllLetters) return true;
  const { rows, total } = frame.view.groups;
  const isPartial = Boolean(route.stage || route.code) || total > rows.length;
  return isPartial ||
    rows.some(({ pipeline }) => replay.pipelines.includes(pipeline));
}

function toneOf(replay: ReplayView): Tone {
  if (!replay.endMs) return isGood(replay) ? "calm" : "bad";
  if (isGood(replay)) return "good";
  return needsWork(replay) ? "bad" : "calm";
}

/** A replay that has left all its dead letters to another has no end to show. */
function hasRecentEnd(replay: ReplayView, nowMs: number): boolean {
  const { endMs, settled, failed, open } = replay;
  if (endMs === undefined || settled + failed + open === 0) return false;
  return nowMs - endMs < (needsWork(replay) ? badEndShownMs : goodEndShownMs);
}

function closedEnds(): string[] {
  return localStorage.getItem(closedKey)?.split(" ") ?? [];
}

function isClosed({ id, endMs }: ReplayView): boolean {
  return endMs ? closedEnds().includes(id) : !!listing?.closedReplays.has(id);
}

function close({ id, endMs }: ReplayView): void {
  if (!endMs) return void listing?.closedReplays.add(id);
  const closed = [...closedEnds(), id].slice(-closedMax);
  localStorage.setItem(closedKey, closed.join(" "));
}

function replayNotice(replay: ReplayView, nowMs: number): Element {
  const { id, endMs, isStopped, pipelines, reasons } = replay;
  const pipeline = pipelines.length === 1 ? pipelines[0]! : "";
  const cancelButton = h("button", {
    disabled: listing?.isActing,
    onclick: () => act("cancel", { replay: id }),
  }, "Cancel replay");
  const shown = closableNotice(
    toneOf(replay),
    () => close(replay),
    [
      h("b", {}, `${progressText(replay)} `),
      reasons.map((reason) => `${reason.replace(/\.$/, "")}. `),
      !endMs && isStopped &&
      "Its records in flight cannot be called back, and finish when their stage answers. ",
      needsWork(replay) &&
      link({ view: "letters", pipeline }, "Show what is left"),
      h("small.dim", {}, originText(replay, nowMs)),
    ],
    !endMs && !isStopped && cancelButton,
  );
  shown.setAttribute("key", id);
  return shown;
}

function progressText({ endMs, settled, failed, open }: ReplayView): string {
  const done = `Replay: ${count(settled)} settled, ${count(failed)} failed`;
  if (endMs && open === 0) return `${done}.`;
  const rest = endMs ? "without a result" : "still being replayed";
  return `${done}, ${count(open)} ${rest}.`;
}

function originText(replay: ReplayView, nowMs: number): string {
  const { pipelines, author, startMs } = replay;
  const place = pipelines.length === 1
    ? pipelines[0]
    : plural(pipelines.length, "pipeline");
  return `${place} · ${author} · ${ago(startMs, nowMs)}`;
}
