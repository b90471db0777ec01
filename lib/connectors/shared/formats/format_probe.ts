/** Tells from the first bytes of a file whether it has another format than its name says. */
import { scanJson } from "../../../core/records/json/json_scan.ts";
import { delimiterOf, fieldsOf } from "./csv_title.ts";
import type { InputFormat, ReadOptions } from "./format.ts";
import { withQuotedNonFinite } from "./json_non_finite.ts";
import { csvTitleLines } from "./limits.ts";
import { LineSplitter } from "./line_splitter.ts";
import { trimmedEnd, trimmedStart } from "./white_space.ts";

/** A line that opens an indented value, or that has one value directly after another. */
const ofStream = /[{[]\s*$|[}\]]\s*[{[]/;

/** True if the first line is a whole value. An array that is alone is a document. */
export function hasJsonLines(start: Uint8Array, options: ReadOptions): boolean {
  let lines = 0, isArray = false, isStream = false;
  const splitter = new LineSplitter(options.encoding, (line) => {
    const { view, start, end } = line.text;
    const from = trimmedStart(view, start, end);
    if (line.line <= options.skip_lines || from === end) return true;
    if (++lines === 1) isArray = view.getUint8(from) === 0x5b;
    isStream = scanJson(view, from, trimmedEnd(view, from, end)) === 0 &&
      (lines === 1 || ofStream.test(line.toString())) &&
      !withQuotedNonFinite(line.toString());
    return !isStream;
  });
  splitter.push(start, false);
  return !isStream && lines > (isArray ? 1 : 0);
}

/** True if the first line has the delimiters of CSV. A file named `.tsv` can have them. */
export function hasCsv(start: Uint8Array, options: ReadOptions): boolean {
  let first = "";
  new LineSplitter(options.encoding, (line) => {
    if (line.line > options.skip_lines) first = line.toString();
    return first.trim() === "";
  }).push(start, false);
  return !first.includes("\t") && /[,;|]/.test(first);
}

/** A time of day, a date or a level shows a line of a log. */
const ofLog =
  /\d:\d\d|\d[-/.]\d\d?[-/.]\d|^\W*(TRACE|DEBUG|INFO|WARN(ING)?|ERROR|FATAL)\W*$/;

/**
 * True for Excel's "Unicode text": UTF-16 with a byte order mark, a line of names with tabs between
 * them, and rows with as many fields. A log has no such header, and repeats the words of its first line.
 */
export function hasUnicodeTable(
  start: Uint8Array,
  options: ReadOptions,
): boolean {
  if (start[0] !== 0xff || start[1] !== 0xfe) return false;
  const rows: string[][] = [];
  let row = "", quotes = 0;
  new LineSplitter(options.encoding, (line) => {
    if (line.line <= options.skip_lines) return true;
    const text = line.toString();
    row += text;
    quotes += text.split('"').length - 1;
    if (quotes % 2 === 1 && /(^|\t)"/.test(row)) return true;
    if (row.trim() !== "") {
      rows.push(row.replace(/"[^"]*"/g, withoutTabs).split("\t"));
    }
    [row, quotes] = ["", 0];
    return rows.length < csvTitleLines;
  }).push(start, false);
  const [header = [], ...others] = rows;
  const names = header.filter((name) => name !== "");
  const isRepeated = (name: string, at: number) =>
    /\p{L}/u.test(name) && others.some((fields) => fields[at] === name);
  return names.length > 1 && /\p{L}/u.test(names[0]!) && others.length > 0 &&
    !names.some((name) => ofLog.test(name)) && !header.some(isRepeated) &&
    others.every(({ length }) => length === header.length);
}

export const ofJson = /^\s*(\[\s*)?\{\s*["}]|^\s*\[\s*\]/;

/** True if the first lines are no prose: they are JSON, or most have the same fields, the same width or one word. */
export function hasRecords(start: Uint8Array, options: ReadOptions): boolean {
  const lines = firstLines(start, options);
  const delimiter = options.delimiter ?? delimiterOf(lines.join(""));
  // Prose has a space after a comma, and indents with tabs.
  const fields = (line: string) =>
    fieldsOf(line.trimStart().replaceAll(", ", ""), delimiter).length;
  const areMost = (count: number) => count > Math.max(1, lines.length * 0.75);
  const areAlike = (sizeOf: (line: string) => number) =>
    [...Map.groupBy(lines, sizeOf)]
      .some(([size, { length }]) => size > 1 && areMost(length));
  return ofJson.test(lines.join("")) || areAlike(fields) ||
    areAlike(({ length }) => length) ||
    areMost(lines.filter((line) => !line.trim().includes(" ")).length);
}

/** The first lines that are not blank. */
function firstLines(start: Uint8Array, options: ReadOptions): string[] {
  const lines: string[] = [];
  new LineSplitter(options.encoding, (line) => {
    const text = line.toString();
    if (line.line > options.skip_lines && text.trim()) lines.push(text);
    return lines.length < csvTitleLines;
  }).push(start, true);
  return lines;
}

/** For `format: auto`. If the first lines are neither JSON nor a table, the name decides. */
export function formatOfContent(
  start: Uint8Array,
  named: InputFormat,
  options: ReadOptions,
): InputFormat {
  const lines = firstLines(start, options), first = lines.join("");
  if (named === "text" || named === "jsonl") return named;
  if (ofJson.test(first)) return "json or jsonl";
  if (named.includes("csv") || /^\s*[{[]/.test(first)) return named;
  if (options.delimiter || options.columns) return "csv";
  // The header is the first line with as many fields as half of the lines from there on.
  const header = lines.find((line, at) => {
    const delimiter = delimiterOf(line), rest = lines.slice(at);
    const widthOf = (row: string) => fieldsOf(row, delimiter).length;
    const rows = rest.filter((row) => widthOf(row) === widthOf(line));
    return widthOf(line) > 1 && rows.length > Math.min(1, at) &&
      2 * rows.length >= rest.length && 2 * at <= lines.length;
  });
  if (header === undefined || /\d:\d\d/.test(header)) return named;
  return delimiterOf(header) === "\t" ? "tsv" : "csv";
}

function withoutTabs(text: string): string {
  return text.replaceAll("\t", " ");
}
