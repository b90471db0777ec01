// Pure: no I/O, no clock, no randomness.
/** Tests rows against the conditions of a partition, for a target that cannot compare such values itself. */
import type {
  RowSet,
  SourceColumn,
  SourceTable,
} from "../../../../core/records/table_change.ts";

/** `textOf` gives the source's text of a column of the row's key. */
export function hasRow(
  rows: RowSet,
  textOf: (column: string) => string,
): boolean {
  return rows.every((condition) => {
    const text = textOf(condition.column);
    if ("among" in condition) return condition.among.includes(text);
    const { from, below } = condition;
    return (from === undefined || !isBelow(text, from)) &&
      (below === undefined || isBelow(text, below));
  });
}

/** The same conditions for a target that has other texts. `textOf` must keep the order of values. */
export function mapValues(
  rows: RowSet,
  { columns }: SourceTable,
  textOf: (column: SourceColumn, text: string) => string,
): RowSet {
  return rows.map((condition) => {
    const { column } = condition;
    const found = columns.find(([name]) => name === column)!;
    const map = (text: string): string => textOf(found, text);
    if ("among" in condition) {
      return { column, among: condition.among.map(map) };
    }
    const { from, below } = condition;
    return {
      column,
      ...from !== undefined && { from: map(from) },
      ...below !== undefined && { below: map(below) },
    };
  });
}

/** Undefined unless the sets differ only in their last condition, and those are lists, or ranges that touch. */
export function unionOf(one: RowSet, other: RowSet): RowSet | undefined {
  const outer = one.slice(0, -1), a = one.at(-1)!, b = other.at(-1)!;
  if (
    a.column !== b.column ||
    JSON.stringify(outer) !== JSON.stringify(other.slice(0, -1))
  ) return undefined;
  if ("among" in a || "among" in b) {
    return "among" in a && "among" in b
      ? [...outer, { ...a, among: [...a.among, ...b.among] }]
      : undefined;
  }
  const [low, high] = a.below !== undefined && a.below === b.from
    ? [a, b]
    : [b, a];
  if (low.below === undefined || low.below !== high.from) return undefined;
  return [...outer, {
    column: a.column,
    ...low.from && { from: low.from },
    ...high.below && { below: high.below },
  }];
}

/** Compares integers, dates or timestamps. The times of a source all have one zone. */
function isBelow(a: string, b: string): boolean {
  const left = partsOf(a), right = partsOf(b);
  const at = left.findIndex((part, n) => part !== right[n]);
  return at >= 0 && left[at]! < right[at]!;
}

function partsOf(text: string): (bigint | number)[] {
  if (/^-?\d+$/.test(text)) return [BigInt(text)];
  if (text.endsWith("infinity")) {
    return [text[0] === "-" ? -Infinity : Infinity];
  }
  const [, year, rest = "", fraction = ""] =
    /^([+-]?\d+)(-\d\d-\d\d(?:.\d\d:\d\d:\d\d)?)(\.\d+)?/.exec(text) ?? [];
  return [
    text.endsWith("BC") ? 1 - Number(year) : Number(year),
    Number(rest.replace(/\D/g, "")),
    Number(`0${fraction}`),
  ];
}
