// Pure: no I/O, no clock, no randomness.
/**
 * Finds out whether values that a mirror knows may now come under another name.
 *
 * With the columns (id, email) before:
 *
 *   (id, contact)           a rename, or a drop and an add, which can move the values too
 *   (id, contact, email)    a rename if `contact` has the identity of `email`, or if there are no identities
 *   (id, email, phone)      no rename: the old values have their names
 *   (id)                    no rename
 */
import { quote } from "../../../../base/errors.ts";
import { nameKey } from "../../placeholders/table_patterns.ts";
import { listed } from "../name_list.ts";
import type { Description } from "./steps.ts";

type Names = Pick<Description, "schema" | "name" | "columns">;

/** Returns a clause that names the change. `hasIds` is true if the ids of both descriptions are comparable. */
export function renameIn(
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
  const gone = old.filter((name) => !names.includes(name));
  if (added.length > 0 && gone.length > 0) {
    return `${listed(added)} may be a new name of ${listed(gone)}`;
  }
  if (hasIds) return undefined;
  // A renamed column keeps its place.
  const kept = old.filter((name) => names.includes(name));
  const at = kept.findIndex((name, n) => name !== names[n]);
  if (at < 0) return undefined;
  return `${quote(names[at]!)} may be a new name of ${quote(kept[at]!)}`;
}
