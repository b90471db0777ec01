// Pure
/** Compares two snapshots of a source. */
import type { Snapshot } from "./move.ts";

/** The names whose texts differ, or that only one snapshot has. */
export function changedNames(before: Snapshot, after: Snapshot): string[] {
  return Object.keys({ ...before, ...after })
    .filter((name) => before[name] !== after[name]);
}
