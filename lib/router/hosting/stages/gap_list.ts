// Pure
/**
 * The gaps of one partition. Only its reader writes the list, and an operator's acceptance is a count
 * that is stored apart from it. So neither can overwrite the other.
 */
import type { OnGap } from "../../../connectors/shared/contract/contract.ts";

/** Gaps of a partition whose texts are stored. Older gaps are only counted. */
export const gapTextsMax = 8;
/** The length of such a text. A longer text is cut. */
export const gapTextCharsMax = 500;
/** Gaps of a partition that are known again by their id. An older gap would be reported once more. */
export const gapIdsMax = 200;

export interface StoredGap {
  readonly what: string;
  readonly wayOut: string;
  /** Applies if the stage has no `on_gap`. */
  readonly onGap: OnGap;
  readonly foundAtMs: number;
}

export interface GapList {
  /** All gaps so far, accepted or not. */
  readonly count: number;
  /** The count after the latest gap with `onGap: "stop"`. */
  readonly lastStop: number;
  /** Both have only the latest gaps, oldest first. */
  readonly ids: readonly string[];
  readonly latest: readonly StoredGap[];
}

export const noGaps: GapList = { count: 0, lastStop: 0, ids: [], latest: [] };

/** Returns undefined if the list has this gap already. */
export function withGap(
  { count, lastStop, ids, latest }: GapList,
  id: string,
  gap: StoredGap,
): GapList | undefined {
  if (ids.includes(id)) return undefined;
  const kept = { ...gap, what: cut(gap.what), wayOut: cut(gap.wayOut) };
  return {
    count: count + 1,
    lastStop: gap.onGap === "stop" ? count + 1 : lastStop,
    ids: [...ids, id].slice(-gapIdsMax),
    latest: [...latest, kept].slice(-gapTextsMax),
  };
}

/** Returns undefined unless this gap is the latest, is open, and stops no read. */
export function withoutGap(
  { count, lastStop, ids, latest }: GapList,
  id: string,
  accepted: number,
): GapList | undefined {
  if (ids.at(-1) !== id || count <= Math.max(accepted, lastStop)) return;
  return {
    count: count - 1,
    lastStop,
    ids: ids.slice(0, -1),
    latest: latest.slice(0, -1),
  };
}

/** The gaps after the first `accepted`. `chosen` is the `on_gap` of the stage. */
export function openPart(
  { count, lastStop, latest }: GapList,
  accepted: number,
  chosen: OnGap | undefined,
): { count: number; waits: boolean; latest: readonly StoredGap[] } {
  const open = Math.max(0, count - accepted);
  return {
    count: open,
    waits: open > 0 && (chosen ? chosen === "stop" : lastStop > accepted),
    latest: open > 0 ? latest.slice(-open) : [],
  };
}

function cut(text: string): string {
  return text.length <= gapTextCharsMax
    ? text
    : `${text.slice(0, gapTextCharsMax - 1).toWellFormed()}…`;
}
