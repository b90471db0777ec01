/**
 * Tells a title above a table from the header of one column, whose values can have `;` or `|`. A table
 * has a line of names, and then rows with as many fields.
 */
import type { ReadOptions } from "./format.ts";
import { csvTitleLines } from "./limits.ts";
import { LineSplitter } from "./line_splitter.ts";

/** The most frequent delimiter outside quotes. Names often contain commas, so a comma loses a tie. */
export function delimiterOf(header: string): string {
  const count = (delimiter: string): number =>
    fieldsOf(header, delimiter).length;
  return ["\t", ";", "|", ","].filter((each) => count(each) > 1)
    .sort((a, b) => count(b) - count(a))[0] ?? ",";
}

/** The delimiter, if the line could be a header with another one than a comma. */
export function headerDelimiter(line: string): string | undefined {
  const delimiter = delimiterOf(line);
  // Prose has a space after a semicolon. Addresses and numbers alone are no names.
  const hasNames = !line.includes(`${delimiter} `) &&
    !/\w@\w|:\/\//.test(line) && /\p{L}/u.test(line);
  return delimiter !== "," && hasNames ? delimiter : undefined;
}

/**
 * Looks at the start of a file whose first line has no delimiter. Returns a comma for one column, and
 * the delimiter of a table below several lines of title. Undefined leaves it to the parser.
 */
export function delimiterBelow(
  start: Uint8Array,
  options: ReadOptions,
): string | undefined {
  const lines: string[] = [];
  new LineSplitter(options.encoding, (line) => {
    const text = line.toString().trim();
    if (line.line > options.skip_lines && (text || lines.length > 0)) {
      lines.push(text);
    }
    return lines.length < csvTitleLines;
  }).push(start, false);
  const [name = ""] = lines;
  if (/[\t;|,]|^sep=/i.test(name)) return undefined;
  const at = lines.findIndex(headerDelimiter);
  if (at < 0) return undefined;
  const delimiter = headerDelimiter(lines[at]!)!;
  const { length } = fieldsOf(lines[at]!, delimiter);
  const others = lines.slice(at + 1).filter((line) => line !== "");
  const rows = others.map((line) => fieldsOf(line, delimiter))
    .filter((fields) => fields.length === length);
  const hasNumbers = rows.flat().some((field) =>
    /^[-+]?\d[\d.,:/-]*$/.test(field)
  );
  const isSetOff = lines[at - 1] === "";
  const isEven = 2 * rows.length >= others.length;
  if (lines.slice(1, at).every((line) => line === "")) {
    // Mostly, one word above nothing but words is the name of a column.
    const isWord = /^"?[\p{L}_]+"?$/u.test(name);
    const isTable = isEven && (hasNumbers || isSetOff || !isWord);
    return isTable || delimiter === "\t" ? undefined : ",";
  }
  const isTable = isEven && rows.length > 0 && (hasNumbers || isSetOff);
  return isTable && name.includes(" ") ? delimiter : undefined;
}

/** The number of lines above the header. Undefined if the first line is the header, or if no line looks like one. */
export function titleLines(
  start: Uint8Array,
  options: ReadOptions,
): number | undefined {
  const lines: { text: string; number: number }[] = [];
  new LineSplitter(options.encoding, (line) => {
    const text = line.toString().replace(
      /"[^"]+"/g,
      (cell) => cell.replace(/[^\p{L}\d]/gu, ""),
    );
    if (line.line > options.skip_lines && !/^[\s,;]*$|^sep=.$/i.test(text)) {
      lines.push({ text, number: line.line });
    }
    return lines.length < 2 * csvTitleLines;
  }).push(start, true);
  const at = lines.findIndex(({ text }, at) => {
    const delimiter = options.delimiter ?? delimiterOf(text);
    return isHeaderAt(at, lines.map(({ text }) => text.split(delimiter)));
  });
  return at > 0 ? lines[at]!.number - 1 : undefined;
}

/** A header has more names than each line above it, and ends where most rows below it end. */
function isHeaderAt(at: number, rows: readonly string[][]): boolean {
  const filled = (row: string[]) => row.filter((cell) => cell.trim()).length;
  const end = (row: string[]) => row.findLastIndex((cell) => cell.trim());
  const names = rows[at]!, below = rows.slice(at + 1);
  const above = Math.max(0, ...rows.slice(0, at).map(filled));
  const alike = below.filter((row) => row.length > 1 && end(row) <= end(names));
  const hasNumbers = names.some((name) => /^[\d\s.,:/+-]*\d$/.test(name));
  return filled(names) > Math.max(1, above) && !(hasNumbers && above > 1) &&
    (2 * alike.length > below.length || below.length === 0 && above === 1);
}

/**
 * True if the only name of a header is rather a code fence, a comment or a title. A title has several
 * words, a blank line sets it off, and the next line could be a name.
 */
export function isTitle(
  name: string,
  isSetOff: boolean,
  next: string,
): boolean {
  if (/^(```|~~~|#.*: )/.test(name)) return true;
  return isSetOff && name.includes(" ") &&
    /^"?[\p{L}_][\p{L}\d_ ()%-]*"?$/u.test(next.trim());
}

/** The fields without their quoted parts. */
export function fieldsOf(line: string, delimiter: string): readonly string[] {
  return line.replace(/"[^"]*("|$)/g, "").split(delimiter);
}
