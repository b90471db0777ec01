/**
 * Reads CSV (RFC 4180) as JSON objects whose values are texts. If a row with several lines is
 * malformed, only its first line is unreadable, and the others are read again. So a stray quote does
 * not swallow the rows after it.
 */
import { Buffer } from "node:buffer";
import { quote } from "../base/errors.ts";
import { csvNameCharsMax, csvRowLinesMax, lineBytesMax } from "./limits.ts";
import type { Line } from "./line_splitter.ts";
import type { ReadOptions } from "./format.ts";
import { type Row, type RowParser, unreadableRow } from "./row.ts";

const openQuote = "has a quote that is not closed";

export class CsvParser implements RowParser {
  #delimiter: string | undefined;
  /** True if the header has a space after each delimiter. Then such spaces are no part of a value. */
  #isSpaced = false;
  #names: readonly string[] | undefined;
  /** Each name as the start of a JSON member. */
  #members: readonly string[] = [];
  /** If the header is unreadable, so are all rows. No row may take its place. */
  #headerFault: string | undefined;
  /** The lines and the fields of the unfinished row, and the text of its open quote. */
  #lines: Line[] = [];
  #fields: string[] = [];
  #quoted: string | undefined;

  constructor({ delimiter, columns }: ReadOptions) {
    this.#delimiter = delimiter ?? (columns && ",");
    if (columns) this.#setNames(columns);
  }

  get needsHeader(): boolean {
    return this.#names === undefined && this.#headerFault === undefined;
  }

  get hasUnfinishedRow(): boolean {
    return this.#lines.length > 0;
  }

  add(line: Line, rows: Row[]): void {
    if (!this.hasUnfinishedRow && this.#skips(line)) return;
    this.#lines.push(line);
    const fault = this.#headerFault ?? this.#split(line) ??
      (this.#quoted === undefined ? this.#endRow(line, rows) : undefined);
    if (fault !== undefined) this.#refuse(fault, rows);
  }

  finish(rows: Row[]): void {
    while (this.hasUnfinishedRow) this.#refuse(openQuote, rows);
  }

  /** Skips blank lines, and the line in which Excel names the delimiter. */
  #skips({ text, fault }: Line): boolean {
    if (fault !== undefined) return false;
    if (!this.needsHeader) return text.trim() === "";
    const named = /^sep=(.)$/i.exec(text)?.[1];
    this.#delimiter ??= named;
    return named !== undefined || /^[\s,;]*$/.test(text);
  }

  /** Adds the fields of a line to the row. Returns a fault. */
  #split({ text, ending, byte }: Line): string | undefined {
    for (let at = 0; at <= text.length;) {
      if (this.#quoted === undefined) {
        let first = at;
        while (text[first] === " " && this.#delimiter !== " ") first++;
        if (text[first] !== '"') {
          const end = this.#fieldEnd(text, at);
          this.#fields.push(text.slice(this.#isSpaced ? first : at, end));
          at = end + 1;
          continue;
        }
        this.#quoted = "";
        at = first + 1;
      }
      const close = text.indexOf('"', at);
      if (close < 0) {
        this.#quoted += text.slice(at) + ending;
        const isLong = this.#lines.length >= csvRowLinesMax ||
          byte - this.#lines[0]!.byte > lineBytesMax;
        return isLong ? openQuote : undefined;
      }
      if (text[close + 1] === '"') {
        this.#quoted += text.slice(at, close + 1);
        at = close + 2;
        continue;
      }
      const end = this.#fieldEnd(text, close + 1);
      const rest = text.slice(close + 1, end);
      if (rest.trim() !== "") {
        return this.#lines.length > 1
          ? openQuote
          : `has ${quote(rest)} after a closing quote`;
      }
      this.#fields.push(this.#quoted + text.slice(at, close));
      this.#quoted = undefined;
      at = end + 1;
    }
    return undefined;
  }

  #fieldEnd(text: string, from: number): number {
    this.#delimiter ??= delimiterOf(text.slice(from));
    const end = text.indexOf(this.#delimiter, from);
    return end < 0 ? text.length : end;
  }

  /** Takes the fields as the header or as a row. Returns a fault. */
  #endRow(end: Line, rows: Row[]): string | undefined {
    const fault = this.#lines.find(({ fault }) => fault)?.fault ??
      (this.#names ? this.#addRow(this.#names, end, rows) : this.#setHeader());
    if (fault === undefined) this.#clear();
    return fault;
  }

  #setHeader(): string | undefined {
    const fields = this.#fields;
    if (fields.some(({ length }) => length > csvNameCharsMax)) {
      return `has a name with more than ${csvNameCharsMax} characters`;
    }
    this.#isSpaced = fields.length > 1 &&
      fields.slice(1).every((name) => name.startsWith(" "));
    this.#setNames(fields.map((name) => name.trim()));
    return undefined;
  }

  #addRow(
    names: readonly string[],
    end: Line,
    rows: Row[],
  ): string | undefined {
    const fields = this.#fields;
    if (fields.length > 1 && fields.every((field) => field === "")) return;
    if (fields.length < names.length) {
      return `has only ${fields.length} of the ${names.length} fields ${
        headerHint(names)
      }`;
    }
    let json = "";
    for (let at = 0; at < fields.length; at++) {
      // Data frames leave their first column without a name, and spreadsheets save empty columns.
      if (names[at] || at === 0 && fields[at]) {
        json += (json && ",") + this.#members[at] + JSON.stringify(fields[at]);
      } else if (fields[at]) {
        return `has a field ${at + 1} without a name ${headerHint(names)}`;
      }
    }
    rows.push({ end, payload: Buffer.from(`{${json}}`) });
    return undefined;
  }

  /** An empty or repeated name gets the number of its column, so that no value is lost. */
  #setNames(names: readonly string[]): void {
    const taken = new Set<string>();
    names.forEach((name, at) => {
      let unique = name || `column_${at + 1}`;
      while (taken.has(unique)) unique += `_${at + 1}`;
      taken.add(unique);
    });
    this.#names = names;
    this.#members = [...taken].map((name) => `${JSON.stringify(name)}:`);
  }

  #refuse(fault: string, rows: Row[]): void {
    const [first, ...others] = this.#lines;
    if (this.needsHeader) this.#headerFault = `follows a header that ${fault}`;
    rows.push(unreadableRow(first!, fault));
    this.#clear();
    for (const line of others) this.add(line, rows);
  }

  #clear(): void {
    this.#lines = [];
    this.#fields = [];
    this.#quoted = undefined;
  }
}

/** The most frequent delimiter outside quotes. Names often contain commas, so a comma loses a tie. */
function delimiterOf(header: string): string {
  const bare = header.replace(/"[^"]*("|$)/g, "");
  const count = (delimiter: string): number => bare.split(delimiter).length;
  return ["\t", ";", "|", ","].filter((each) => bare.includes(each))
    .sort((a, b) => count(b) - count(a))[0] ?? ",";
}

function headerHint(names: readonly string[]): string {
  const header = quote(names.slice(0, 80).join());
  return `in the header ${header}; if that is not the header, set "skip_lines" or "columns"`;
}
