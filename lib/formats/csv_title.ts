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
