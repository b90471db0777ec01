/** What a season of the strict run can consist of, and which steps are possible when. */

export const places = ["one router", "three routers", "sidecar"] as const;
export const sources = [
  "events",
  "keyed",
  "calls",
  "log",
  "numbers",
  "pulled",
  "polled",
  "file",
  "webhook",
] as const;
/**
 * Three ways split an order into parts. `split` is a service with one answer. `vary` is a service whose parts differ
 * in order and number between calls. `sort` is a function that each edit gives another order.
 * With `replace`, the sinks replace records by their key. Otherwise they append.
 */
export const ways = [
  "buffer",
  "dedupe",
  "split",
  "vary",
  "sort",
  "condition",
  "lookup",
  "replace",
  "lanes",
  "shared",
] as const;
/** The state of a line's last sink. Its other sinks are quick. */
export const troubles = ["quick", "slow", "down", "blocked"] as const;
export const sinkCounts = [1, 2, 3] as const;

export type PlaceName = typeof places[number];
export type SourceName = typeof sources[number];
export type Way = typeof ways[number];
export type Trouble = typeof troubles[number];

/** A line is a source, its pipelines and their sinks. */
export interface Features {
  readonly source: SourceName;
  readonly ways: readonly Way[];
  readonly sinks: number;
  readonly trouble: Trouble;
}

/** What the earlier steps have left. */
export interface LineState {
  readonly isPaused: boolean;
  /** False from the moment when the blocked record is set aside, until the next `mend`. */
  readonly isTroubled: boolean;
  readonly hasLetter: boolean;
  readonly isFilterMended: boolean;
  readonly hasLongOrders: boolean;
}

export const firstState: LineState = {
  isPaused: false,
  isTroubled: true,
  hasLetter: false,
  isFilterMended: false,
  hasLongOrders: false,
};

interface StepRule {
  readonly fits?: (features: Features) => boolean;
  readonly needs?: Partial<LineState>;
  readonly leaves?: Partial<LineState>;
}

const has = (way: Way) => (it: Features) => it.ways.includes(way);
const reads = (...names: SourceName[]) => (it: Features) =>
  names.includes(it.source);
const isBlocked = (it: Features) => it.trouble === "blocked";
const runs = { isPaused: false };

/** True if a program pushes to a named source. */
export const isPushed = reads("events", "keyed", "calls", "log", "numbers");
/** True if the router reads the source from a stored position. */
export const isRead = reads("pulled", "polled", "file");
/** True if only the JSON has the key, also behind a function that drops it. For the router, all records of a partition then have the same one. */
export const lacksKeys = (it: Features) =>
  reads("file", "webhook")(it) || it.ways.includes("sort");
export const isSplit = (it: Features) => splitsOf(it) > 0;
/** True if the producer chooses the idempotency keys, so that it can leave and come back. */
export const hasOwnKeys = reads("keyed", "calls", "webhook");
/** A log would skip the number of a resend, and `dedupe` its id. */
const canResend = (it: Features) =>
  !isRead(it) && it.source !== "log" && !has("dedupe")(it);

const lineRules = {
  "pause": { needs: runs, leaves: { isPaused: true } },
  "long-pause": { needs: runs, leaves: { isPaused: true } },
  "resume": { needs: { isPaused: true }, leaves: runs },
  "edit-source": { fits: reads("file", "webhook") },
  "edit-buffer": { fits: has("buffer") },
  "edit-dedupe": { fits: has("dedupe") },
  "edit-transform": { fits: isSplit },
  "edit-condition": { fits: has("condition") },
  "mend-filter": {
    fits: has("condition"),
    needs: { isFilterMended: false },
    leaves: { isFilterMended: true },
  },
  "edit-sink": {},
  "rename": {},
  "mend": { leaves: { isTroubled: true } },
  "set-aside": {
    fits: isBlocked,
    needs: { ...runs, isTroubled: true },
    leaves: { isTroubled: false, hasLetter: true },
  },
  "replay": {
    fits: isBlocked,
    needs: { ...runs, isTroubled: false, hasLetter: true },
    leaves: { hasLetter: false },
  },
  "reset-only": { fits: has("buffer"), needs: runs },
  "reset": { fits: (it) => isRead(it) || has("buffer")(it) },
  // More of them would fill the queue of a sink that is down.
  "long-orders": {
    fits: (it) => isSplit(it) && it.trouble !== "slow",
    needs: { ...runs, hasLongOrders: false },
    leaves: { hasLongOrders: true },
  },
  "resend": { fits: canResend, needs: runs, leaves: { isTroubled: true } },
  "import-again": {
    fits: (it) => canResend(it) && hasOwnKeys(it),
    needs: runs,
    leaves: { isTroubled: true },
  },
  "amend": { fits: hasOwnKeys, needs: runs, leaves: { isTroubled: true } },
  "retry": { fits: reads("keyed", "calls", "log", "webhook"), needs: runs },
} satisfies Record<string, StepRule>;

/** These steps meet all lines of a season at once. */
export const siteSteps = ["restart", "kill", "wrong-clock", "restore"] as const;

export type LineStep = keyof typeof lineRules;
export type SiteStep = typeof siteSteps[number];
export type Step = LineStep | SiteStep;

export const lineSteps = Object.keys(lineRules) as LineStep[];

export interface LinePlan extends Features {
  /** All lines of a season have the same steps of the site, in the same order. */
  readonly steps: readonly Step[];
}

export interface SeasonPlan {
  readonly place: PlaceName;
  readonly lines: readonly LinePlan[];
}

export function isSiteStep(step: Step): step is SiteStep {
  return !(step in lineRules);
}

/**
 * A cluster refuses a buffer on disk. A sidecar takes pushes, and runs no function. Only a named source can be shared.
 */
export function canRun(place: PlaceName, features: Features): boolean {
  if (splitsOf(features) > 1) return false;
  if (place === "sidecar" && has("sort")(features)) return false;
  if (place === "three routers" && has("buffer")(features)) return false;
  return isPushed(features) ||
    (place !== "sidecar" && !has("shared")(features));
}

export function fits(step: Step, features: Features): boolean {
  return ruleOf(step).fits?.(features) ?? true;
}

export function isPossible(step: Step, state: LineState): boolean {
  return Object.entries(ruleOf(step).needs ?? {})
    .every(([name, value]) => state[name as keyof LineState] === value);
}

export function stateAfter(step: Step, state: LineState): LineState {
  return { ...state, ...ruleOf(step).leaves };
}

function splitsOf({ ways }: Features): number {
  return ways.filter((it) => ["split", "vary", "sort"].includes(it)).length;
}

function ruleOf(step: Step): StepRule {
  return isSiteStep(step) ? {} : lineRules[step];
}
