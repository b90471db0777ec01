// Pure
/** Lists the objects that a message of `cutover` is about. */
import type { Snapshot } from "../../connector/move.ts";
import { cutoverNamesMax } from "../limits.ts";

export function listed(names: readonly string[]): string {
  const more = names.length - cutoverNamesMax;
  return names.slice(0, cutoverNamesMax).join(", ") +
    (more > 0 ? ` and ${more} more` : "");
}

/** The names whose texts differ, or that only one snapshot has. */
export function changedNames(before: Snapshot, after: Snapshot): string[] {
  return Object.keys({ ...before, ...after })
    .filter((name) => before[name] !== after[name]);
}
