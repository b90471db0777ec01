// Pure: no I/O, no clock, no randomness.
/**
 * Decides whether a row that differs is wrong, or was only written meanwhile. Between two looks at a
 * row, the pipeline catches up. If three looks in a row find the same versions on both sides, the
 * target was neither behind nor ahead at the second look. So the row is wrong.
 */
import type { Difference } from "../../contract/inspection.ts";

/** A row that differs and has changed between this many looks is busy. */
const verifyChangesMax = 3;

/** One look at a row that differs. */
export interface Sighting extends Omit<Difference, "index"> {
  /** Changes with each write of the source's row. Empty if the row is absent. */
  readonly source: string;
  /** A checksum of the row behind the pipeline's functions. */
  readonly expected: number;
}

export interface Suspect {
  readonly last: Sighting;
  /** The looks in a row that found `last`. */
  readonly looks: number;
  /** The looks that found something else than the look before. */
  readonly changes: number;
}

export type Verdict =
  | { readonly kind: "sound" | "busy" }
  | { readonly kind: "wrong"; readonly last: Sighting }
  /** The functions made two different rows of one row. */
  | { readonly kind: "unrepeatable" }
  | { readonly kind: "open"; readonly suspect: Suspect };

const looksNeeded = 3;

export function suspectOf(first: Sighting): Suspect {
  return { last: first, looks: 1, changes: 0 };
}

/** `now` is undefined if both sides are equal. */
export function judge(
  { last, looks, changes }: Suspect,
  now: Sighting | undefined,
): Verdict {
  if (!now) return { kind: "sound" };
  if (now.source === last.source && now.expected !== last.expected) {
    return { kind: "unrepeatable" };
  }
  if (now.source !== last.source || now.version !== last.version) {
    return changes + 1 >= verifyChangesMax ? { kind: "busy" } : {
      kind: "open",
      suspect: { last: now, looks: 1, changes: changes + 1 },
    };
  }
  return looks + 1 >= looksNeeded
    ? { kind: "wrong", last: now }
    : { kind: "open", suspect: { last: now, looks: looks + 1, changes } };
}

/**
 * True if the next look can find the row wrong. A commit can reach the target before the source's
 * queries see it, so that look must wait for the source's writers.
 */
export function isAtLastLook({ looks }: Suspect): boolean {
  return looks + 1 >= looksNeeded;
}
