/** Compares the columns of a source's table with those of its copy. Types are SQL of PostgreSQL. */
import type { SourceColumn } from "../../../core/records/table_change.ts";
import { innermost } from "./data_type.ts";
import { typeNamed, withoutSize } from "./postgres_types.ts";
import { holds } from "./widening.ts";

/** What the copy needs for one column of the source. A mirror never drops or narrows a column. */
export type ColumnChange =
  | { readonly kind: "add"; readonly name: string; readonly type: string }
  | {
    /** With "misfit", neither type holds all values of the other. */
    readonly kind: "widen" | "misfit";
    readonly name: string;
    readonly type: string;
    readonly found: string;
  };

/** `target` has the type of each column of the copy. */
export function columnChanges(
  source: readonly SourceColumn[],
  target: ReadonlyMap<string, string>,
): ColumnChange[] {
  return source.flatMap((column): ColumnChange[] => {
    const [name, type] = column, found = target.get(name);
    if (found === undefined) return [{ kind: "add", name, type }];
    if (takesAll(found, column)) return [];
    const kind = columnHolds(type, found) ? "widen" : "misfit";
    return [{ kind, name, type, found }];
  });
}

/** True if a column of the type `found` needs no change and no check. A column of `text` takes every type. */
export function takesAll(found: string, [, type, base]: SourceColumn): boolean {
  return found === "text" || found === base || columnHolds(found, type);
}

/** True if a mirror may change a column of the type `narrow` to `wide`, because no value changes. */
export function columnHolds(wide: string, narrow: string): boolean {
  if (wide === narrow) return true;
  // The copy of a `timestamp(6)` follows if the source drops the size.
  if (withoutSize(wide) === narrow) return false;
  const outer = typeNamed(wide), inner = typeNamed(narrow);
  const to = innermost(outer).kind, from = innermost(inner).kind;
  // A `uuid` does not sort as its text does, and `jsonb` does not keep the text of `json`.
  if (to === "json" || to === "string" && from !== "string") return false;
  return holds(outer, inner);
}
