// Pure
/** Finds a header of CSV or a sheet that is a row of data, and a row that is the header. A cell is its trimmed text. */
import { quote } from "../../../base/errors.ts";
import { advised, ofSource } from "../../../base/problem.ts";
import { arePeriods } from "./header_names.ts";
import { isValue, isWord } from "./table_warnings.ts";

type Cells = readonly string[];

/**
 * Names can be numbers too, if they are years or days above other values, or a scale such as 0, 1, 2. `below` is the
 * next row, if there is one.
 */
export function isData(names: Cells, below: Cells | undefined): boolean {
  if (names.some((name) => /^\S+@\S+\.\w+$/.test(name))) return true;
  const from = names.findIndex(isValue), values = names.filter(isValue);
  if (from < 0) return false;
  if (below && isUnlike(names, below, from)) return false;
  if (arePeriods(values)) return !!below && hasPeriods(names, below);
  const steps = values.map((value) => parseFloat(value)).map((value, at, all) =>
    value - all[at - 1]!
  ).slice(1);
  const isScale = values.every((value, at) => names[from + at] === value) &&
    (`${values}` === "0,1" ||
      steps.length > 1 && steps.every((step) => step > 0) &&
        (steps.length > 3 || new Set(steps).size === 1));
  return !isScale;
}

/** True if the cells below the periods are periods too. An amount can look like a year, so one such cell is not enough. */
function hasPeriods(names: Cells, below: Cells): boolean {
  const cells = below.filter((cell, at) =>
    isValue(cell) && isValue(names[at] ?? "")
  );
  const periods = cells.filter((cell) => arePeriods([cell]));
  return periods.some((cell) => cell.includes("-")) ||
    periods.length > 0 && periods.length === cells.length;
}

/** True if the name at `from` is another kind of value than its cell, or if several words stand above values. A missing number shows nothing. */
function isUnlike(names: Cells, below: Cells, from: number): boolean {
  const cell = below[from] ?? "";
  const isDate = (text: string) => /\d[/-]\d|\d\.\d\d?\.\d/.test(text);
  const words = names.filter((name, at) =>
    isWord(name) && isValue(below[at] ?? "")
  );
  return isWord(cell) || isDate(cell) !== isDate(names[from]!) ||
    words.length > 1;
}

/** The fault of a header for which `isData` holds. It ends in the line `line`. */
export function dataFault(names: Cells, line: number): string {
  const row = quote(names.slice(0, 80).join());
  return advised(`looks like data, and not like a header: ${row}`, [
    ofSource("If it is the header, set", "trust_header", true),
    ofSource("Otherwise name the columns with", "columns"),
    ofSource("To rename a header, also set", "skip_lines", line),
  ]);
}

/** In a table of one column, a value can be the same as the name. */
export function repeatFault(names: Cells, cells: Cells): string | undefined {
  const repeats = names.filter(Boolean).length > 1 &&
    names.every((name, at) => name === (cells[at]?.trim() ?? ""));
  return repeats ? "repeats the header; delete it" : undefined;
}
