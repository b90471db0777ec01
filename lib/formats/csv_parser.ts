/**
 * Reads CSV (RFC 4180) as JSON objects whose values are texts. If a row with several lines is
 * malformed, only its first line is unreadable, and the others are read again. So a stray quote does
 * not swallow the rows after it.
 *
 * Spreadsheets quote the fields of TSV as in CSV, but most exports do not quote at all. So if the
 * quotes of a TSV line make no row, they are ordinary characters.
 */
import { quote } from "../base/errors.ts";
import { ByteWriter } from "../data/byte_writer.ts";
import { cellMark, type EmptyCell } from "../data/cell_marks.ts";
import { type RowForm, writeUsualRow } from "./csv_row.ts";
import { delimiterOf, headerDelimiter, isTitle } from "./csv_title.ts";
import type { ReadOptions } from "./format.ts";
import { uniqueNames } from "./header_names.ts";
import { csvNameCharsMax, csvRowLinesMax, lineBytesMax } from "./limits.ts";
import type { Line, LineParser, Refuse } from "./line.ts";
import type { Position, RowOutput } from "./row.ts";
import { trimmedStart } from "./white_space.ts";

const openQuote = "has a quote that is not closed";

export class CsvParser implements LineParser {
  readonly #out: RowOutput;
  readonly #refuseLine: Refuse;
  readonly #isTsv: boolean;
  readonly #fromByte: number;
  #delimiter: string | undefined;
  /** True until the first row, if the header shows no delimiter. It may then be a title. */
  #mayHaveTitle = false;
  /** True if a blank line follows such a header. */
  #isSetOff = false;
  #isDelimiterGuessed = false;
  /** True if the header has a space after each delimiter. Then such spaces are no part of a value. */
  #isSpaced = false;
  #names: readonly string[] | undefined;
  /** Each name as the start of a JSON member. */
  #members: readonly string[] = [];
  #form: RowForm | undefined;
  /** If the header is unreadable, so are all rows. No row may take its place. */
  #headerFault: string | undefined;
  /** The lines and the fields of the unfinished row, and the text of its open quote. */
  #lines: Line[] = [];
  #fields: string[] = [];
  #quoted: string | undefined;
  /** The places of its empty fields that have quotes. */
  #emptyTexts = new Set<number>();

  constructor(
    format: "csv" | "tsv",
    out: RowOutput,
    refuse: Refuse,
    { delimiter, columns }: ReadOptions,
    from: Position,
  ) {
    this.#out = out;
    this.#refuseLine = refuse;
    this.#isTsv = format === "tsv";
    this.#fromByte = from.byte;
    this.#delimiter = delimiter ?? (this.#isTsv ? "\t" : columns && ",");
    if (columns) this.#setNames(columns);
  }

  get needsHeader(): boolean {
    return this.#lacksHeader || this.#mayHaveTitle;
  }

  get #lacksHeader(): boolean {
    return this.#names === undefined && this.#headerFault === undefined;
  }

  get hasUnfinishedRow(): boolean {
    return this.#lines.length > 0;
  }

  add(line: Line): void {
    if (!this.hasUnfinishedRow && (this.#skips(line) || this.#addUsual(line))) {
      return;
    }
    const lines = this.#lines;
    lines.push(line);
    if (lines.length === 2 && lines.every((it) => this.#isPlainRow(it))) {
      return this.#refuse(openQuote);
    }
    const fault = this.#headerFault ?? this.#split(line) ??
      (this.#quoted === undefined ? this.#endRow(line) : undefined);
    if (fault !== undefined) this.#refuse(fault);
    else if (this.hasUnfinishedRow) lines[lines.length - 1] = line.copy();
  }

  finish(): void {
    while (this.hasUnfinishedRow) this.#refuse(openQuote);
  }

  /** Skips blank lines, and the line in which Excel names the delimiter. */
  #skips(line: Line): boolean {
    if (this.#mayHaveTitle && this.#skipsAfterTitle(line)) return true;
    if (line.fault !== undefined) return false;
    const { view, start, end } = line.text;
    if (!this.#lacksHeader) return trimmedStart(view, start, end) === end;
    const text = line.toString();
    const named = /^sep=(.)$/i.exec(text)?.[1];
    this.#delimiter ??= named;
    return named !== undefined || /^[\s,;]*$/.test(text);
  }

  /** Checks the line after a header with one name. Returns true if it is blank, or was read before. */
  #skipsAfterTitle(line: Line): boolean {
    const text = line.toString();
    if (text.trim() === "") return this.#isSetOff = true;
    this.#mayHaveTitle = false;
    const delimiter = headerDelimiter(text);
    if (delimiter !== undefined) {
      this.#headerFault = `is in a table with the delimiter ${
        quote(delimiter)
      }, which is not ${headerHint(this.#names!)}, and otherwise "delimiter"`;
    } else if (isTitle(this.#names![0]!, this.#isSetOff, text)) {
      this.#headerFault = `seems to have a title ${
        headerHint(this.#names!)
      }, and otherwise "delimiter"`;
    }
    if (this.#headerFault !== undefined) this.#form = undefined;
    return line.byte <= this.#fromByte;
  }

  /** True if a line of TSV has a field for each of several names, without regard to quotes. */
  #isPlainRow(line: Line): boolean {
    const count = this.#names?.length ?? 0;
    return this.#isTsv && count > 1 &&
      line.toString().split(this.#delimiter!).length === count;
  }

  /** Returns false if the line must be read as a text. */
  #addUsual(line: Line): boolean {
    if (this.#form === undefined || line.fault !== undefined) return false;
    const { payload } = this.#out;
    const before = payload.length;
    const cells = writeUsualRow(line.text, this.#form, payload);
    if (cells) this.#out.endRow(line, undefined, cells);
    else payload.length = before;
    return cells !== false;
  }

  /** Adds the fields of a line to the row. Returns a fault. */
  #split(line: Line): string | undefined {
    const { ending, byte } = line;
    const text = line.toString();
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
      const field = this.#quoted + text.slice(at, close);
      if (field === "") this.#emptyTexts.add(this.#fields.length);
      this.#fields.push(field);
      this.#quoted = undefined;
      at = end + 1;
    }
    return undefined;
  }

  #fieldEnd(text: string, from: number): number {
    this.#isDelimiterGuessed ||= this.#delimiter === undefined;
    this.#delimiter ??= delimiterOf(text.slice(from));
    const end = text.indexOf(this.#delimiter, from);
    return end < 0 ? text.length : end;
  }

  /** Takes the fields as the header or as a row. Returns a fault. */
  #endRow(end: Line): string | undefined {
    const fault = this.#lines.find(({ fault }) => fault)?.fault ??
      (this.#names ? this.#addRow(this.#names, end) : this.#setHeader());
    if (fault === undefined) this.#clear();
    return fault;
  }

  #setHeader(): string | undefined {
    const fields = this.#fields;
    if (fields.some(({ length }) => length > csvNameCharsMax)) {
      return `has a name with more than ${csvNameCharsMax} characters`;
    }
    this.#mayHaveTitle = fields.length === 1 && this.#isDelimiterGuessed &&
      !/^[a-z]\w*$/.test(fields[0]!);
    this.#isSpaced = fields.length > 1 &&
      fields.slice(1).every((name) => name.startsWith(" "));
    this.#setNames(fields.map((name) => name.trim()));
    return undefined;
  }

  #addRow(names: readonly string[], end: Line): string | undefined {
    const fields = this.#fields;
    if (fields.length > 1 && fields.every((field) => field === "")) return;
    if (fields.length < names.length) {
      return `has only ${fields.length} of the ${names.length} fields ${
        headerHint(names)
      }`;
    }
    let json = "";
    const empty: EmptyCell[] = [];
    for (let at = 0; at < fields.length; at++) {
      // Data frames leave their first column without a name, and spreadsheets save empty columns.
      if (names[at] || at === 0 && fields[at]) {
        json += (json && ",") + this.#members[at] + JSON.stringify(fields[at]);
        if (fields[at]) continue;
        const name = JSON.parse(this.#members[at]!.slice(0, -1));
        empty.push([name, !this.#emptyTexts.has(at)]);
      } else if (fields[at]) {
        return `has a field ${at + 1} without a name ${headerHint(names)}`;
      }
    }
    this.#out.payload.text(`{${json}}`);
    this.#out.endRow(end, undefined, cellMark(empty));
    return undefined;
  }

  #setNames(names: readonly string[]): void {
    this.#names = names;
    this.#members = uniqueNames(names).map((name) =>
      `${JSON.stringify(name)}:`
    );
    const delimiter = this.#delimiter!.charCodeAt(0);
    if (delimiter > 127 || this.#delimiter === '"') return;
    const json = new ByteWriter();
    const columns = this.#members.map((member, at) => ({
      from: json.length,
      to: json.text(`${member}"`).length,
      isNamed: names[at] !== "",
    }));
    this.#form = {
      delimiter,
      isSpaced: this.#isSpaced,
      members: json.view,
      columns,
    };
  }

  #refuse(fault: string): void {
    const [first, ...others] = this.#lines;
    const left = this.#isTsv && this.#headerFault === undefined
      ? this.#addWithoutQuoting(first!)
      : fault;
    if (left !== undefined) {
      if (this.#lacksHeader) {
        this.#headerFault = `follows a header that ${left}`;
      }
      this.#refuseLine(first!, left);
    }
    this.#clear();
    for (const line of others) {
      if (line.byte > this.#fromByte || this.needsHeader) this.add(line);
    }
  }

  /** Returns a fault. */
  #addWithoutQuoting(line: Line): string | undefined {
    this.#lines = [line];
    this.#fields = line.toString().split(this.#delimiter!);
    this.#emptyTexts.clear();
    return this.#endRow(line);
  }

  #clear(): void {
    this.#lines = [];
    this.#fields = [];
    this.#emptyTexts.clear();
    this.#quoted = undefined;
  }
}

function headerHint(names: readonly string[]): string {
  const header = quote(names.slice(0, 80).join());
  return `in the header ${header}; if that is not the header, set "skip_lines" or "columns"`;
}
