/**
 * Loads, replays and discards the dead letters of the view. Their number is live. Their records can be large,
 * so they are loaded only when they may have changed.
 */
import type {
  DiscardTally,
  Frame,
  Letter,
  LetterPage,
  StartedReplay,
} from "../types.ts";
import { call, changed, live } from "./connection.ts";
import { count, plural } from "./format.ts";
import { failureOf, LastOutcome, type Outcome } from "./outcomes.ts";
import { type Route, searchOf } from "./route.ts";
import { confirms } from "./widgets.ts";

/** The answer to a replay that may overwrite newer data. */
const needsConfirmation = 409;

/** The records of one route. */
export interface Listing {
  readonly search: string;
  /** The number of dead letters in the frame at the last load. */
  total: number;
  /** As in the latest frame. A router that leaves or returns changes the list. */
  hasAll?: boolean;
  isStale: boolean;
  page?: LetterPage;
  /** The frame at which the load has failed. The next frame repeats it. */
  failedAt?: Frame | undefined;
  /** The uncut dead letters whose details were opened, by their selection. */
  readonly wholes: Map<string, Letter | Error>;
  /** What the last action does or did. */
  readonly outcome: LastOutcome;
  isActing?: boolean;
  /** The running replays whose notices the user has closed. The next action shows them again. */
  readonly closedReplays: Set<string>;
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
  if (listing?.search !== search) {
    const outcome = new LastOutcome();
    listing = {
      search,
      total,
      isStale: true,
      wholes: new Map(),
      outcome,
      closedReplays: new Set(),
    };
  }
  // New dead letters come first. A flood of them would move the rows away under the pointer.
  const follows = !route.find && !route.before && !listing.page?.hasMore;
  listing.isStale ||= total < listing.total || total > listing.total && follows;
  listing.isStale ||= listing.hasAll !== frame.hasAllLetters;
  listing.isStale ||= (listing.failedAt ?? frame) !== frame;
  listing.hasAll = frame.hasAllLetters;
  if (!listing.isStale || isLoading) return;
  listing.total = total;
  void load(listing, route);
}

async function load(into: Listing, route: Route): Promise<void> {
  into.isStale = false;
  isLoading = true;
  into.failedAt = undefined;
  into.page = await call<LetterPage>("letters", route).catch(({ message }) => {
    into.failedAt = live.frame;
    return {
      groups: { rows: [], total: 0, page: 0 },
      count: 0,
      searched: 0,
      letters: [],
      hasMore: false,
      warnings: [message],
    };
  });
  isLoading = false;
  changed();
}

/** A list has only the first bytes of each record. */
export async function loadWhole(selection: Route): Promise<void> {
  const wholes = listing?.wholes;
  const whole = await call<LetterPage>("letters", selection).then(
    ({ letters, warnings }) =>
      letters[0] ?? new Error(warnings[0] ?? "it is gone"),
    (error: Error) => error,
  );
  wholes?.set(searchOf(selection), whole);
  changed();
}

export function refresh(): void {
  if (listing) listing.isStale = true;
  changed();
}

const actions = {
  replay: { run: replay, title: "Starting the replay…" },
  discard: { run: discard, title: "Discarding…" },
  cancel: { run: cancel, title: "Cancelling…" },
} as const;

export async function act(
  action: keyof typeof actions,
  selection: Route,
): Promise<void> {
  const shown = listing;
  if (shown === undefined) return;
  const { run, title } = actions[action];
  shown.outcome.set({ tone: "calm", title });
  shown.closedReplays.clear();
  shown.isActing = true;
  changed();
  const outcome = await run(selection)
    .catch((error) => failureOf(error, `Cannot ${action}.`));
  shown.outcome.set(outcome);
  shown.isActing = false;
  refresh();
}

async function discard(selection: Route): Promise<Outcome> {
  const { discarded, inUse, warnings, notes } = await call<DiscardTally>(
    "discard",
    selection,
    { method: "POST" },
  );
  const done = `${plural(discarded, "dead letter")} discarded.`;
  const title = inUse > 0
    ? `${done} Not discarded, because a replay has them: ${count(inUse)}.`
    : done;
  const tone = warnings.length > 0 ? "bad" : inUse > 0 ? "warn" : "good";
  const cause = tone === "warn" ? "replay" : undefined;
  return { tone, title, details: [...warnings, ...notes], cause };
}

/** The list of replays shows the result. */
async function cancel(replay: Route): Promise<undefined> {
  await call("cancel", replay, { method: "POST" });
}

/** The list of replays shows the progress, so the outcome says only what this one has left out. */
async function replay(selection: Route): Promise<Outcome | undefined> {
  let started: StartedReplay;
  try {
    started = await call("replay", selection, { method: "POST" });
  } catch (error) {
    const { message, cause } = error as Error;
    if (cause !== needsConfirmation || selection.force) throw error;
    if (!confirms(`${message}\nReplay anyway?`)) return undefined;
    return await replay({ ...selection, force: "true" });
  }
  const { settled, failed, inUse, open, warnings } = started;
  if (warnings.length > 0) {
    return {
      tone: "bad",
      title: "The replay lacks some routers.",
      details: warnings,
    };
  }
  if (inUse === 0 && settled + failed + open > 0) return undefined;
  const title = inUse > 0
    ? `Left to an earlier replay: ${plural(inUse, "dead letter")}.`
    : "These dead letters are gone.";
  return { tone: "calm", title, cause: inUse > 0 ? "replay" : undefined };
}
