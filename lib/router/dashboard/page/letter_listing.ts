/**
 * Loads, replays and discards the dead letters of the view. Their number is live. Their records can be large,
 * so they are loaded only when they may have changed.
 */
import type { DiscardTally, LetterPage, ReplayTally } from "../types.ts";
import { call, changed, live } from "./connection.ts";
import { count, plural } from "./format.ts";
import { type Route, searchOf } from "./route.ts";
import type { Tone } from "./widgets.ts";

/** The records of one route. */
export interface Listing {
  readonly search: string;
  /** The number of dead letters in the frame at the last load. */
  total: number;
  isStale: boolean;
  page?: LetterPage;
  /** What the last action does or did. */
  outcome?: { tone: Tone; title: string; warnings: readonly string[] };
  isActing?: boolean;
}

export let listing: Listing | undefined;
/** A search can read all records, so one runs at a time, also while the user types. */
let isLoading = false;

/** Loads the records that the present frame needs. Forgets them if it needs none. */
export function followLetters(): void {
  const { frame, session, route } = live;
  if (frame?.view.kind !== "letters" || !session?.mayOperate) {
    listing = undefined;
    return;
  }
  const search = searchOf(route), total = frame.deadLetters;
  if (listing?.search !== search) listing = { search, total, isStale: true };
  // New dead letters come first. A flood of them would move the rows away under the pointer.
  const follows = !route.find && !route.before && !listing.page?.hasMore;
  listing.isStale ||= total < listing.total || total > listing.total && follows;
  if (!listing.isStale || isLoading) return;
  listing.total = total;
  void load(listing, route);
}

async function load(into: Listing, route: Route): Promise<void> {
  into.isStale = false;
  isLoading = true;
  into.page = await call<LetterPage>("letters", route).catch(({ message }) => ({
    groups: { rows: [], total: 0 },
    count: 0,
    letters: [],
    hasMore: false,
    warnings: [message],
  }));
  isLoading = false;
  changed();
}

export function refresh(): void {
  if (listing) listing.isStale = true;
  changed();
}

export async function act(
  action: "replay" | "discard",
  selection: Route,
): Promise<void> {
  const shown = listing;
  if (shown === undefined) return;
  const title = action === "replay" ? "Replaying…" : "Discarding…";
  shown.outcome = { tone: "calm", title, warnings: [] };
  shown.isActing = true;
  changed();
  shown.outcome = await call<ReplayTally | DiscardTally>(action, selection, {
    method: "POST",
  }).then((tally) => ({
    tone: tally.warnings.length > 0 ? "bad" as const : "good" as const,
    title: "discarded" in tally
      ? `${plural(tally.discarded, "dead letter")} discarded.`
      : `Replay: ${count(tally.settled)} settled, ${
        count(tally.failed)
      } failed.`,
    warnings: tally.warnings,
  }), ({ message }) => ({
    tone: "bad" as const,
    title: `Cannot ${action}.`,
    warnings: [message],
  }));
  shown.isActing = false;
  refresh();
}
