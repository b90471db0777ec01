/**
 * A ledger belongs to the name of its table. So the state of each row ends with a mark of that name, which
 * shows if the row has come from another table, by a rename or a copy.
 */
import { hash } from "node:crypto";
import { rebuildAdvice } from "./head.ts";
import type { Tables } from "./tables.ts";

export function tableMark({ name }: Tables): string {
  return hash("sha256", name, "hex").slice(0, 8);
}

/** Why the ledger does not fit the rows with these states. A state without a mark fits any. */
export function markConflict(
  states: readonly string[],
  mark: string,
): string | undefined {
  const ownEnd = `"${mark}"]`;
  return states.some((it) => it.endsWith('"]') && !it.endsWith(ownEnd))
    ? `its rows were counted in a table of another name, so its ledger lacks their events. ${rebuildAdvice}. If you have renamed the table, give it its name back`
    : undefined;
}
