/** Says why a row of CSV does not fit its header, and names the option that would load it. */
import { quote } from "../../../base/errors.ts";
import { optionText } from "../../../base/option_words.ts";
import { headerDelimiter, isTitle } from "./csv_title.ts";
import type { ReadOptions } from "./format.ts";

type Names = readonly string[];

/** The fault of all rows, if `next` shows that a header with one name is none. */
export function titleFault(
  names: Names,
  isSetOff: boolean,
  next: string,
  options: ReadOptions,
): string | undefined {
  const delimiter = headerDelimiter(next);
  if (!delimiter && !isTitle(names[0]!, isSetOff, next)) return undefined;
  const fault = delimiter
    ? `is in a table with the delimiter ${quote(delimiter)}, which is not`
    : "seems to have a title";
  const otherwise = `, and otherwise ${optionText("source", "delimiter")}`;
  return `${fault} ${headerHint(names, options)}${
    options.titleLines ? "" : otherwise
  }`;
}

export function shortFault(
  names: Names,
  count: number,
  required: number,
  options: ReadOptions,
): string {
  return `has only ${count} of the ${required} fields ${
    options.titleLines ? headerHint(names, options) : inHeader(
      names,
      `row is complete, set ${optionText("source", "short_rows", true)}`,
    )
  }`;
}

/** Says why a row with more fields than names may be shifted. `isUsual` is true if the first row has such fields too. */
export function surplusFault(
  names: Names,
  fields: readonly string[],
  isUsual: boolean,
): string | undefined {
  if (fields.length <= names.length) return undefined;
  const isShifted = !isUsual ||
    fields.some((field, at) => at > 0 && /^ \S/.test(field)) ||
    fields.some((field, at) =>
      field && !names[at] && at > names.findIndex(Boolean)
    );
  return isShifted
    ? `has ${fields.length} fields for ${names.length} columns; put a cell with a delimiter in quotes, or remove the last delimiter`
    : undefined;
}

export function unnamedFault(
  names: Names,
  at: number,
  options: ReadOptions,
): string {
  return `has a field ${at + 1} without a name ${headerHint(names, options)}`;
}

function headerHint(names: Names, { titleLines }: ReadOptions): string {
  const skip = optionText("source", "skip_lines", titleLines);
  return inHeader(
    names,
    titleLines
      ? `is a title, set ${skip}`
      : `is not the header, set ${skip} or ${optionText("source", "columns")}`,
  );
}

function inHeader(names: Names, rest: string): string {
  return `in the header ${quote(names.slice(0, 80).join())}; if that ${rest}`;
}
