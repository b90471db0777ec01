// Pure: no I/O, no clock, no randomness.
/**
 * The terms of a node's committed entries, including the entries in its snapshot. Raft never
 * commits two entries at one index. So if two timelines differ, a majority has started from older disks.
 */
import { timelineTermsMax } from "../limits.ts";
import type { LogPosition } from "../raft/types.ts";

export interface Timeline {
  /** The first entries of the latest terms. The oldest of these terms may have begun earlier. */
  readonly starts: readonly TermStart[];
  /** Index of the last entry. */
  readonly end: number;
}

export interface TermStart extends LogPosition {
  /** Time of the last command before this entry. */
  readonly atMs: number;
}

export const emptyTimeline: Timeline = { starts: [], end: 0 };

/** Adds the next committed entry. `atMs` is the time of the last command before it. */
export function extended(
  { starts }: Timeline,
  { index, term }: LogPosition,
  atMs: number,
): Timeline {
  if (starts.at(-1)?.term === term) return { starts, end: index };
  const kept = starts.slice(1 - timelineTermsMax);
  return { starts: [...kept, { index, term, atMs }], end: index };
}

/** True if the timeline is known to have another term at this index. */
export function contradicts(
  timeline: Timeline,
  { index, term }: LogPosition,
): boolean {
  return (termAt(timeline, index) ?? term) !== term;
}

/** True if the last entry that both timelines cover is not the same. */
export function differ(one: Timeline, other: Timeline): boolean {
  const index = Math.min(one.end, other.end), term = termAt(one, index);
  return term !== undefined && contradicts(other, { index, term });
}

/** The first entry at which the timelines are known to differ. */
export function forkOf(one: Timeline, other: Timeline): TermStart | undefined {
  return [
    ...one.starts.filter((start) => contradicts(other, start)),
    ...other.starts.filter((start) => contradicts(one, start)),
  ].sort((a, b) => a.index - b.index)[0];
}

function termAt({ starts, end }: Timeline, index: number): number | undefined {
  if (index > end) return undefined;
  return starts.findLast((start) => start.index <= index)?.term;
}
