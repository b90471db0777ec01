/**
 * The field `cells` of a record says that the texts of its payload are cells of CSV or TSV. It also says which
 * empty cells had no quotes, and so mean NULL. Functions do not see the field, and their outputs keep it.
 * Dead letters and buffers store it, so its forms never change.
 */
import type { BatchView } from "./batch_view.ts";

/** The name of an empty cell, and true if it had no quotes. */
export type EmptyCell = readonly [name: string, isNull: boolean];

/** No cell of the row is NULL. */
export const noNulls = "t";
/** Each empty cell of the row is NULL. A row with both kinds has a list of `EmptyCell` as JSON. */
export const onlyNulls = "n";

export function cellMark(empty: readonly EmptyCell[]): string {
  if (!empty.some(([, isNull]) => isNull)) return noNulls;
  return empty.every(([, isNull]) => isNull)
    ? onlyNulls
    : JSON.stringify(empty);
}

/** True if the empty text in the field `name` of record `i` is NULL. */
export function isNullCell(batch: BatchView, i: number, name: string): boolean {
  const mark = batch.cells(i) ?? noNulls;
  return mark.length === 1
    ? mark === onlyNulls
    : isNullIn(mark, batch.payload(i), name);
}

/** The same for a payload of JSON and its mark. */
export function isNullIn(
  mark: string,
  payload: Uint8Array,
  name: string,
): boolean {
  if (mark.length === 1) return mark === onlyNulls;
  const empty = emptyCellsIn(mark);
  return (empty.find(([each]) => each === name) ??
    renamedCell(empty, payload, name))?.[1] ?? false;
}

/** The list of a row with both kinds. A service can send any text, which then counts as an empty list. */
function emptyCellsIn(mark: string): readonly EmptyCell[] {
  try {
    return JSON.parse(mark).filter(Array.isArray);
  } catch {
    return [];
  }
}

/** A function has renamed fields. The empty fields with new names are the missing cells, in their order. */
function renamedCell(
  empty: readonly EmptyCell[],
  payload: Uint8Array,
  name: string,
): EmptyCell | undefined {
  const names = new Set<string>(), renamed: string[] = [];
  JSON.parse(new TextDecoder().decode(payload), (each, value) => {
    names.add(each);
    if (value === "" && !empty.some(([known]) => known === each)) {
      renamed.push(each);
    }
    return value;
  });
  const missing = empty.filter(([each]) => !names.has(each));
  const isClear = missing.length === renamed.length ||
    missing.every(([, isNull]) => isNull);
  return isClear ? missing[renamed.indexOf(name)] : undefined;
}
