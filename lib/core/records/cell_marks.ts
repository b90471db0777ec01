/**
 * The field `cells` of a record says that the texts of its payload are cells of CSV or TSV. It also says which
 * empty cells had no quotes, and so mean NULL. Functions do not see the field, and their outputs get `markAfter`.
 * Dead letters and buffers store it, so its forms never change.
 */
import { cachedText } from "../../../proto/text_cache.ts";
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
  return isNullIn(batch.cells(i) ?? noNulls, name);
}

export function isNullIn(mark: string, name: string): boolean {
  if (mark.length === 1) return mark === onlyNulls;
  if (mark !== lastList.mark) lastList = { mark, nulls: nullsIn(mark) };
  return lastList.nulls.has(name);
}

/** Each empty cell of a row asks for the same list. */
let lastList = { mark: "", nulls: new Set<string>() };

/** A service can send any text, which then counts as an empty list. */
function nullsIn(mark: string): Set<string> {
  try {
    const empty: readonly EmptyCell[] = JSON.parse(mark);
    return new Set(empty.filter(([, isNull]) => isNull).map(([name]) => name));
  } catch {
    return new Set();
  }
}

/**
 * The mark for an output of a function. Empty fields with new names are the empty cells that the output
 * lacks, in their order. Any further one is an empty text that the function has made.
 */
export function markAfter(
  mark: string,
  input: Uint8Array,
  output: Uint8Array,
): string {
  const after = mark === noNulls ? [] : emptyNames(output);
  if (after.length === 0) return mark;
  const before = emptyNames(input);
  if (after.every((name, k) => name === before[k])) return mark;
  const known = new Set(before), text = decoder.decode(output);
  const added = after.filter((name) => !known.has(name));
  const lacking = before
    .filter((name) => !text.includes(`${JSON.stringify(name)}:`))
    .map((name) => isNullIn(mark, name));
  const isClear = lacking.length <= added.length || !lacking.includes(false);
  let next = 0;
  return cellMark(after.map((name) => [
    name,
    known.has(name) ? isNullIn(mark, name) : isClear && !!lacking[next++],
  ]));
}

const decoder = new TextDecoder();
const quote = 0x22, colon = 0x3a, backslash = 0x5c;

/** The names of the fields with an empty text, at any depth of the JSON. */
function emptyNames(json: Uint8Array): string[] {
  const names: string[] = [];
  for (let at = 1; at < json.length; at++) {
    if (json[at] !== quote || json[at - 1] !== quote) continue;
    let end = at - 2;
    while (json[end]! <= 32) end--;
    if (json[end--] !== colon) continue;
    while (json[end]! <= 32) end--;
    let start = end - 1;
    while (
      start > 0 && (json[start] !== quote || json[start - 1] === backslash)
    ) start--;
    try {
      const name = cachedText(json, start + 1, end);
      names.push(name.includes("\\") ? JSON.parse(`"${name}"`) : name);
    } catch {
      // A function may return any bytes.
      return [];
    }
  }
  return names;
}
