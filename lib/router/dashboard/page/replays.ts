/** Loads and shows the replays of the cluster. A replay is a job of a router, so it outlives the page. */
import type { ReplayList, ReplayView } from "../types.ts";
import { call, changed, live } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { ago, count, plural } from "./format.ts";
import { listing, refresh } from "./letter_listing.ts";
import { notice } from "./widgets.ts";

const pollMs = 1_000;
/** How long the page shows the end of a replay. */
const endShownMs = 10 * 60_000;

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
  // A dead letter that fails again changes its row, but not the number of dead letters.
  if (before && statesOf(before) !== statesOf(list)) refresh();
  else changed();
}

function statesOf({ replays }: ReplayList): string {
  return replays.map(({ id, endMs }) => `${id} ${endMs}`).join();
}

/** The running replays, and the newest that has just ended, unless it has left all its dead letters to another. */
export function replayNotices(nowMs: number): Child {
  const { replays = [], warnings = [] } = list ?? {};
  const last = replays.find(({ endMs, settled, failed, open }) =>
    endMs !== undefined && nowMs - endMs < endShownMs &&
    settled + failed + open > 0
  );
  const shown = replays.filter((each) => !each.endMs || each === last);
  return [
    shown.map((replay) =>
      notice(
        replay.reasons.length > 0 ? "bad" : replay.endMs ? "good" : "calm",
        h("b", {}, `${progressText(replay)} `),
        h("span.dim", {}, `${originText(replay, nowMs)} `),
        replay.reasons.join(". "),
      )
    ),
    warnings.map((text) => notice("bad", `Replays are unknown: ${text}`)),
  ];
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
