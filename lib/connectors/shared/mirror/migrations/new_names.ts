// Pure: no I/O, no clock, no randomness.
/**
 * Finds a name in the description of a table that its earlier description lacks, or had for other values.
 *
 * With the columns (id, email, note) before:
 *
 *   (id, contact, note)         `contact` is new
 *   (id, email, note, phone)    `phone` is new
 *   (id, note, email)           the two have swapped their names, as their identities or their places show
 *   (id, note)                  no name is new
 */
import { quote } from "../../../../base/errors.ts";
import { nameKey } from "../../placeholders/table_patterns.ts";
import { listed } from "../name_list.ts";
import type { Description } from "./steps.ts";

type Names = Pick<Description, "schema" | "name" | "columns">;

/** Returns a clause that names the change. `hasIds` is true if the ids of both descriptions are comparable. */
export function newNameIn(
  before: Names,
  now: Names,
  hasIds: boolean,
): string | undefined {
  if (nameKey(before) !== nameKey(now)) {
    const [from, to] = [before, now].map((it) =>
      quote(`${it.schema}.${it.name}`)
    );
    return `the table ${from} was renamed to ${to}`;
  }
  const oldNames = new Map(before.columns.map((it) => [it.id, it.column[0]]));
  for (const { id, column: [name] } of hasIds ? now.columns : []) {
    const old = oldNames.get(id) ?? name;
    if (old === name) continue;
    return `the column ${quote(old)} was renamed to ${quote(name)}`;
  }
  const old = before.columns.map(({ column }) => column[0]);
  const names = now.columns.map(({ column }) => column[0]);
  const added = names.filter((name) => !old.includes(name));
  if (added.length > 0) {
    return added.length === 1
      ? `the column ${quote(added[0]!)} is new`
      : `the columns ${listed(added)} are new`;
  }
  if (hasIds) return undefined;
  // A renamed column keeps its place.
  const kept = old.filter((name) => names.includes(name));
  const at = kept.findIndex((name, n) => name !== names[n]);
  if (at < 0) return undefined;
  return `${quote(names[at]!)} may be a new name of ${quote(kept[at]!)}`;
}
