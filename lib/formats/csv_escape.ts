/** Tells from the first bytes of a CSV file whether it writes a quote as `\"`, as Spark does. */
import { CsvFields, type QuoteEscape } from "./csv_fields.ts";
import type { ReadOptions } from "./format.ts";
import { LineSplitter } from "./line_splitter.ts";

/** True only if the start breaks RFC 4180, so a cell such as `"C:\dir\"` keeps its meaning. */
export function hasBackslashes(
  start: Uint8Array,
  options: ReadOptions,
): boolean {
  return start.includes(0x5c) &&
    isBroken(start, options, "quote") && !isBroken(start, options, "backslash");
}

function isBroken(
  start: Uint8Array,
  { encoding, skip_lines, delimiter, columns }: ReadOptions,
  escape: QuoteEscape,
): boolean {
  const dialect = { delimiter: delimiter ?? (columns && ","), isSpaced: false };
  let fields = new CsvFields(dialect, escape);
  new LineSplitter(encoding, (line) => {
    if (line.line <= skip_lines) return true;
    fields.add(line.toString());
    if (fields.junk !== undefined) return false;
    if (fields.endLine("")) fields = new CsvFields(dialect, escape);
    return true;
  }).push(start, false);
  return fields.junk !== undefined;
}
