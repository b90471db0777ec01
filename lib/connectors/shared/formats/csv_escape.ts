/** Tells from the first bytes of a CSV file whether it writes a quote as `\"`, as Spark does. */
import { CsvFields, type QuoteEscape } from "./csv_fields.ts";
import type { ReadOptions } from "./format.ts";
import { LineSplitter } from "./line_splitter.ts";

/**
 * True if the start breaks RFC 4180, so a cell such as `"C:\dir\"` keeps its meaning. In a file with a name from
 * Spark, doubled backslashes are enough, unless a cell is written in another way.
 */
export function hasBackslashes(
  start: Uint8Array,
  options: ReadOptions,
): boolean {
  if (!start.includes(0x5c)) return false;
  const rows = rowsIn(start, options, "backslash");
  if (rows.some(isBroken)) return false;
  return rowsIn(start, options, "quote").some(isBroken) ||
    !!options.isOfSpark && rows.some((row) => row.hasEscape) &&
      !rows.some((row) => row.isUnlikeSpark);
}

function isBroken({ junk }: CsvFields): boolean {
  return junk !== undefined;
}

/** The rows up to the first broken one, without their values. */
function rowsIn(
  start: Uint8Array,
  { encoding, skip_lines, delimiter, columns }: ReadOptions,
  escape: QuoteEscape,
): readonly CsvFields[] {
  const dialect = { delimiter: delimiter ?? (columns && ","), isSpaced: false };
  const rows = [new CsvFields(dialect, escape)];
  new LineSplitter(encoding, (line) => {
    if (line.line <= skip_lines) return true;
    const row = rows.at(-1)!;
    row.forget();
    row.add(line.toString());
    if (isBroken(row)) return false;
    if (row.endLine("")) rows.push(new CsvFields(dialect, escape));
    return true;
  }).push(start, false);
  return rows;
}
