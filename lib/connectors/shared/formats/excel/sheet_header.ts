// Pure
/** Finds the header among the first rows of a sheet: below its titles, and with its merged cells. */
import { arePeriods } from "../header_names.ts";
import type { Cell, SheetRow } from "./sheet_rows.ts";

/** Merged cells. The first cell has the value. */
export interface Merge {
  readonly top: number;
  readonly bottom: number;
  readonly left: number;
  readonly right: number;
}

export interface Header {
  /** The rows above the header. */
  readonly titles: readonly SheetRow[];
  /** The number of its last row. */
  readonly end: number;
  /** For each column from the first one of the sheet. A column without a name has an empty text. */
  readonly names: readonly string[];
}

/** `rows` has at least one row. */
export function headerOf(
  rows: readonly SheetRow[],
  merges: readonly Merge[],
  mayHaveTitles: boolean,
): Header {
  const first = mayHaveTitles
    ? Math.max(0, rows.findLastIndex((_, at) => isBelowTitles(rows, at)))
    : 0;
  const levels = [rows[first]!];
  for (const row of rows.slice(first + 1)) {
    if (!hasNamesUnder(levels.at(-1)!, row, merges)) break;
    levels.push(row);
  }
  // One merged cell alone is a title rather than the name of many columns.
  const isAlone = levels.length === 1 && levels[0]!.cells.length === 1;
  const names: string[] = [];
  for (const { number, cells } of levels) {
    for (const cell of cells) {
      const right = mergeAt(isAlone ? [] : merges, number, cell)?.right ??
        cell.column;
      for (let at = cell.column; at <= right; at++) {
        names[at] = `${names[at] ?? ""} ${cellText(cell)}`.trim();
      }
    }
  }
  return {
    titles: rows.slice(0, first),
    end: levels.at(-1)!.number,
    // A line break in a name is layout, and is hard to write in a query.
    names: Array.from(
      names,
      (name = "") => name.split(/[\r\n]+/).map((line) => line.trim()).join(" "),
    ),
  };
}

export function cellText({ json }: Cell): string {
  return (json.startsWith('"') ? JSON.parse(json) : json).trim();
}

/**
 * Titles are narrower than the header. Without an empty row below them, they begin with one cell at the
 * left, and the header must look like names.
 */
export function isBelowTitles(rows: readonly SheetRow[], at: number): boolean {
  const { number, cells } = rows[at]!, above = rows.slice(0, at);
  if (at === 0 || cells.length < 2 || !cells[0]!.isText) return false;
  const width = widthOf(above), isHalf = 2 * width <= cells.length;
  // The rows above can be the table itself, and this row a note.
  if (width > 1 && widthOf(rows.slice(at + 1)) <= width) return false;
  const hasHeading = above[0]!.cells.length <= 1 && areNames(cells);
  if (above.at(-1)!.number < number - 1) {
    return isHalf || hasHeading && width < cells.length;
  }
  const left = Math.min(
    ...rows.slice(at).map((row) => row.cells[0]?.column ?? Infinity),
  );
  return hasHeading && isHalf &&
    above.every(({ cells }) => (cells[0]?.column ?? 0) <= left);
}

function widthOf(rows: readonly SheetRow[]): number {
  return Math.max(0, ...rows.map(({ cells }) => cells.length));
}

/** Names are texts, or several years or dates in order. */
function areNames(cells: readonly Cell[]): boolean {
  const periods = cells.filter(({ isText }) => !isText).map(cellText);
  return periods.length !== 1 &&
    arePeriods(periods);
}

/** True if `row` names the columns of a group such as "2024" above "Q1" and "Q2". */
function hasNamesUnder(
  upper: SheetRow,
  row: SheetRow,
  merges: readonly Merge[],
): boolean {
  if (row.number !== upper.number + 1) return false;
  const groups = merges.filter(({ top, bottom, left, right }) =>
    top === upper.number && bottom === top && left < right
  );
  const isInGroup = ({ column }: Cell) =>
    groups.some(({ left, right }) => column >= left && column <= right);
  const named = new Set(upper.cells.map(({ column }) => column));
  const isBelowName = (cell: Cell) =>
    named.has(cell.column) && !isInGroup(cell);
  // Years that begin below the first name can be data, such as the two ends of a period.
  const [first] = row.cells;
  const mayHaveYears = first?.isText ||
    first !== undefined && first.column > (upper.cells[0]?.column ?? 0);
  // A row of data also has values below the names that stand alone.
  return row.cells.some(isInGroup) && !row.cells.some(isBelowName) &&
    (mayHaveYears
      ? areNames(row.cells)
      : row.cells.every(({ isText }) => isText));
}

function mergeAt(
  merges: readonly Merge[],
  row: number,
  { column }: Cell,
): Merge | undefined {
  return merges.find(({ top, left }) => top === row && left === column);
}
