/**
 * Reads CSV (RFC 4180) as JSON objects whose values are texts. If the quotes of a row close, all its lines
 * belong to it, even if it is unreadable. Otherwise its quote is stray: only the first line is unreadable,
 * and the others are read again. A row that is broken at a `\"` gets a second try with Spark's escape.
 *
 * Spreadsheets quote the fields of TSV as in CSV, but most exports do not quote at all. So if the
 * quotes of a TSV line make no row, they are ordinary characters.
 */
import { quote } from "../../../base/errors.ts";
import { guess, ofSource } from "../../../base/problem.ts";
import type { Log } from "../../../base/log.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { cellMark, type EmptyCell } from "../../../core/records/cell_marks.ts";
import { CsvBlock } from "./csv_block.ts";
import { CsvWarnings } from "./csv_warnings.ts";
import { shortFault, surplusFault, unnamedFault } from "./csv_faults.ts";
import type { CsvFields, Dialect, QuoteEscape } from "./csv_fields.ts";
import { CsvLines } from "./csv_lines.ts";
import { type RowForm, writeUsualRow } from "./csv_row.ts";
import { CsvTop } from "./csv_top.ts";
import { zeroByteFault } from "./encoding.ts";
import type { ReadOptions } from "./format.ts";
import { repeatFault } from "./header_faults.ts";
import { uniqueNames } from "./header_names.ts";
import { csvNameCharsMax, lineBytesMax } from "./limits.ts";
import { bytesIn, type Line, type LineParser, type Refuse } from "./line.ts";
import type { OpenQuote, Position, RowOutput } from "./row.ts";
import { trimmedStart } from "./white_space.ts";

/** Fields beyond the header in a CSV row with an open quote. With more, that quote counts as stray. */
const csvSurplusFieldsMax = 100;
/** Lines of a CSV row that can look like rows themselves. With more, the row arrives with a warning. */
const csvRowLikeLinesMax = 1_000;

type Fields = Pick<CsvFields, "values" | "emptyTexts">;

const openQuote = "has a quote that is not closed";

export class CsvParser implements LineParser {
  readonly #out: RowOutput;
  readonly #refuseLine: Refuse;
  readonly #options: ReadOptions;
  readonly #isTsv: boolean;
  readonly #fromByte: number;
  readonly #dialect: Dialect;
  /** Undefined if a broken row gets a second try. */
  readonly #escape: QuoteEscape | undefined;
  /** Set from the header until the first row. */
  #top: CsvTop | undefined;
  /** True if a row may have empty fields behind its last column. */
  #hasSurplus = false;
  #isDelimiterGuessed = false;
  #names: readonly string[] | undefined;
  /** Each name as the start of a JSON member. */
  #members: readonly string[] = [];
  #form: RowForm | undefined;
  /** If the header is unreadable, so are all rows. No row may take its place. */
  #headerFault: string | undefined;
  /** The place after the last name. */
  #required = 0;
  #tableWarnings: CsvWarnings | undefined;
  #row: CsvLines | undefined;
  /** The tries of the present row that have failed. The third try repeats the first, to report its fault. */
  #tries = 0;
  /** True in a file from Spark whose start does not show its escape, until a row has caused the warning. */
  #checksBackslashes: boolean;
  readonly #warnings = new Set<string>();

  constructor(
    format: "csv" | "tsv",
    out: RowOutput,
    refuse: Refuse,
    options: ReadOptions,
    from: Position,
  ) {
    const { delimiter, columns, quote_escape, isOfSpark = false } = options;
    this.#options = options;
    this.#out = out;
    this.#refuseLine = refuse;
    this.#isTsv = format === "tsv";
    this.#fromByte = from.byte;
    this.#dialect = {
      delimiter: delimiter ?? (this.#isTsv ? "\t" : columns && ","),
      isSpaced: false,
    };
    this.#escape = quote_escape ?? (this.#isTsv ? "quote" : undefined);
    this.#checksBackslashes = isOfSpark && quote_escape === undefined;
    if (columns) this.#setNames(columns);
  }

  get needsHeader(): boolean {
    return this.#lacksHeader || this.#top !== undefined;
  }

  get #lacksHeader(): boolean {
    return this.#names === undefined && this.#headerFault === undefined;
  }

  get hasUnfinishedRow(): boolean {
    return this.#row !== undefined;
  }

  get openQuote(): OpenQuote | undefined {
    const row = this.#row;
    if (!row?.count) return undefined;
    return {
      start: row.first.start,
      looksStray: row.rowLike > 0 && row.looksStray,
    };
  }

  add(line: Line): Position | void {
    if (this.#checksBackslashes) this.#checkBackslashes(line);
    if (!this.#row && (this.#skips(line) || this.#addUsual(line))) return;
    if (this.#headerFault !== undefined) {
      return this.#refuseLine(line, this.#headerFault);
    }
    const row = this.#row ??= this.#newRow(), text = line.toString();
    if (row.count > 0 && this.#isPlainRow(text)) {
      row.rowLike++;
      const isNextRow = row.count === 1 && this.#isUnquotedTsv(row) &&
        startKind(text) === startKind(row.first.toString());
      if (isNextRow) return this.#fail(row, openQuote);
    } else if (row.count > 0 && text === "") row.blank++;
    if (row.add(line, text)) return this.#endRow(row, line);
    const fieldsMax = (this.#names?.length ?? Infinity) + csvSurplusFieldsMax;
    if (row.fields.count > fieldsMax) return this.#fail(row, openQuote);
  }

  addEarlier(line: Line): void {
    if (line.line <= this.#options.skip_lines) return;
    this.#tableWarnings?.addEarlier(line, this.#dialect);
  }

  addLong(text: string): void {
    if (this.#headerFault !== undefined) return;
    (this.#row ??= this.#newRow()).addLong(text);
  }

  finish(): Position | void {
    const row = this.#row;
    if (this.#top && !row) this.#judgeTop(this.#top);
    if (!row?.count) return;
    return this.#fail(row, openQuote, row.looksStray ? undefined : row.last);
  }

  #checkBackslashes(line: Line): void {
    if (!bytesIn(line.text).includes(0x5c)) return;
    if (!/".*\\\\/.test(line.toString())) return;
    this.#checksBackslashes = false;
    this.#warnOnce(
      "A cell keeps its doubled backslashes",
      { line: line.line },
      guess(
        ofSource("If Spark has doubled them, set", "quote_escape", "backslash"),
      ),
    );
  }

  #newRow(): CsvLines {
    this.#isDelimiterGuessed ||= this.#dialect.delimiter === undefined;
    const escape = this.#tries === 1 ? "backslash" : this.#escape ?? "quote";
    return new CsvLines(this.#dialect, escape);
  }

  /** Skips blank lines, and the line in which Excel names the delimiter. */
  #skips(line: Line): boolean {
    if (this.#top && this.#skipsBelowHeader(this.#top, line)) return true;
    if (line.fault !== undefined) return false;
    const { view, start, end } = line.text;
    if (!this.#lacksHeader) {
      const isBlank = trimmedStart(view, start, end) === end;
      if (isBlank && this.#tableWarnings) this.#tableWarnings.isAfterGap = true;
      return isBlank;
    }
    const text = line.toString();
    const named = /^sep=(.)$/i.exec(text)?.[1];
    this.#dialect.delimiter ??= named;
    return named !== undefined || /^[\s,;]*$/.test(text);
  }

  /** Checks the line after the header. Returns true if it is blank, or was read before. */
  #skipsBelowHeader(top: CsvTop, line: Line): boolean {
    const text = line.toString();
    if (text.trim() === "") {
      return top.isSetOff = this.#tableWarnings!.isAfterGap = true;
    }
    this.#judgeTop(top, text);
    if (line.byte <= this.#fromByte) this.addEarlier(line);
    return line.byte <= this.#fromByte;
  }

  /** Without `text`, the input has ended for now. */
  #judgeTop(top: CsvTop, text?: string): void {
    const { fault, ofHeader, hasSurplus } = top
      .verdict(text, this.#dialect, this.#options);
    if (text === undefined && fault === undefined) return;
    this.#top = undefined;
    this.#hasSurplus = hasSurplus;
    this.#headerFault = fault;
    if (fault !== undefined) this.#form = undefined;
    if (ofHeader) this.#refuseLine(ofHeader.line, ofHeader.fault);
  }

  /** True if a line has a field for each name, without regard to quotes. */
  #isPlainRow(text: string): boolean {
    if (this.#names === undefined) return false;
    const { length } = text.split(this.#dialect.delimiter!);
    return length >= this.#required && length <= this.#names.length;
  }

  #isUnquotedTsv({ first }: CsvLines): boolean {
    return this.#isTsv && this.#required > 1 &&
      this.#isPlainRow(first.toString());
  }

  /** Returns false if the line must be read as a text. */
  #addUsual(line: Line): boolean {
    if (this.#form === undefined || line.fault !== undefined) return false;
    const hasEscapes = this.#tries > 0 ||
      this.#escape === "backslash" && bytesIn(line.text).includes(0x5c);
    if (hasEscapes) return false;
    const warnings = this.#tableWarnings!;
    if (warnings.mayBeHeader(line.text, this.#form.delimiter)) return false;
    const texts = warnings.neededCells(line, this.#dialect, this.#form);
    if (texts && warnings.isTotal(texts)) return false;
    const { lines } = this.#out;
    if (lines instanceof CsvBlock && lines.addLine(line.text, this.#form)) {
      if (texts) warnings.add(texts, line.line);
      this.#out.endLine!(line);
      return true;
    }
    const { payload } = this.#out;
    const before = payload.length;
    const cells = writeUsualRow(line.text, this.#form, payload);
    if (!cells) {
      payload.length = before;
      return false;
    }
    if (texts) warnings.add(texts, line.line);
    this.#out.endRow(line, undefined, cells);
    return true;
  }

  #endRow(row: CsvLines, last: Line): Position | void {
    const { junk } = row.fields;
    if (junk !== undefined) {
      return row.count > 1
        ? this.#fail(row, openQuote)
        : this.#fail(row, `has ${quote(junk)} after a closing quote`, last);
    }
    const fault = row.fault ?? this.#take(row.fields, last);
    if (fault !== undefined) return this.#fail(row, fault, last);
    if (this.#tries === 1) {
      this.#warnOnce(
        "A row has the quotes of Spark, so other rows may keep doubled backslashes",
        { line: row.first.line },
        guess(ofSource("Set", "quote_escape", "backslash")),
      );
    }
    this.#row = undefined;
    this.#tries = 0;
    if (row.rowLike > csvRowLikeLinesMax) {
      this.#warnOnce(
        "A quoted cell has many lines that look like rows. If they are rows, remove the two stray quotes",
        { firstLine: row.first.line, lastLine: last.line },
      );
    }
  }

  #warnOnce(...[message, ...rest]: Parameters<Log["warn"]>): void {
    if (!this.#warnings.has(message)) this.#out.warn?.(message, ...rest);
    this.#warnings.add(message);
  }

  /** `last` is the line that ends the row. Without it, the quote is stray. */
  #fail(row: CsvLines, fault: string, last?: Line): Position | void {
    const { first, count } = row;
    this.#row = undefined;
    const mayRetry = this.#tries === 1 || this.#tries === 0 &&
        this.#escape === undefined && row.fields.hasEscapedQuote;
    // If the quotes are right and the bytes are not, another escape mends nothing.
    const hasBadBytes = last && row.fields.junk === undefined && row.fault;
    if (mayRetry && !hasBadBytes) {
      this.#tries++;
      return first === last && first.size <= lineBytesMax
        ? this.add(first)
        : { byte: first.start, line: first.line - 1 };
    }
    this.#tries = 0;
    const isPlain = row.fault === undefined && this.#isUnquotedTsv(row);
    if (last && count > 1 && !isPlain && !this.#lacksHeader) {
      const ofRow = `ends a row from line ${first.line} that ${fault}`;
      return this.#refuseLine(last, ofRow, row.raw);
    }
    const left = first.fault ??
      (this.#isTsv ? this.#addWithoutQuoting(first) : fault);
    if (left !== undefined) {
      if (this.#lacksHeader) {
        this.#headerFault = `follows a header that ${left}`;
      }
      this.#refuseLine(first, left);
    }
    return first === last ? undefined : { byte: first.byte, line: first.line };
  }

  /** Returns a fault. */
  #addWithoutQuoting(line: Line): string | undefined {
    const values = line.toString().split(this.#dialect.delimiter!);
    return this.#take({ values, emptyTexts: new Set() }, line);
  }

  /** Takes the fields as the header or as a row. Returns a fault. */
  #take(fields: Fields, end: Line): string | undefined {
    return this.#names
      ? this.#addRow(this.#names, fields, end)
      : this.#setHeader(fields.values, end);
  }

  #setHeader(fields: readonly string[], end: Line): string | undefined {
    if (fields.some(({ length }) => length > csvNameCharsMax)) {
      return `has a name with more than ${csvNameCharsMax} characters`;
    }
    if (fields.some((name) => name.includes("\0"))) return zeroByteFault();
    this.#dialect.isSpaced = fields.length > 1 &&
      fields.slice(1).every((name) => name.startsWith(" "));
    const isOneLine = !/[\r\n]/.test(fields.join());
    const quoted = fields.map((name) => `"${name.replaceAll('"', '""')}"`);
    this.#out.header?.(
      isOneLine ? `${end}` : quoted.join(this.#dialect.delimiter),
    );
    this.#setNames(fields.map((name) => name.trim()), end);
    this.#top!.mayBeTitle = fields.length === 1 && this.#isDelimiterGuessed &&
      !/^[a-z]\w*$/.test(fields[0]!);
    return undefined;
  }

  #addRow(
    names: readonly string[],
    { values: fields, emptyTexts }: Fields,
    end: Line,
  ): string | undefined {
    if (fields.length > 1 && fields.every((field) => field === "")) {
      return void (this.#tableWarnings!.isAfterGap = true);
    }
    const lacking = this.#required - fields.length;
    if (lacking > 0) {
      if (!this.#options.short_rows) {
        return shortFault(names, fields.length, this.#required, this.#options);
      }
      fields = [...fields, ...Array(lacking).fill("")];
    }
    const unnamed = fields.findIndex((field, at) =>
      field && at >= this.#required
    );
    if (unnamed >= 0) return unnamedFault(names, unnamed, this.#options);
    const fault = repeatFault(names, fields) ??
      surplusFault(names, fields, this.#hasSurplus) ??
      this.#tableWarnings!.add(fields.map((field) => field.trim()), end.line);
    if (fault !== undefined) return fault;
    const { lines } = this.#out;
    if (lines instanceof CsvBlock && lines.addFields(fields, emptyTexts)) {
      return void this.#out.endLine!(end);
    }
    let json = "";
    const empty: EmptyCell[] = [];
    for (let at = 0; at < fields.length; at++) {
      // Spreadsheets save empty columns, so a column without a name needs a value.
      if (!names[at] && !fields[at]) continue;
      json += (json && ",") + this.#members[at] + JSON.stringify(fields[at]);
      if (fields[at]) continue;
      const name = JSON.parse(this.#members[at]!.slice(0, -1));
      empty.push([name, !emptyTexts.has(at)]);
    }
    this.#out.payload.text(`{${json}}`);
    this.#out.endRow(end, undefined, cellMark(empty));
    return undefined;
  }

  #setNames(names: readonly string[], header?: Line): void {
    this.#names = names;
    this.#top = new CsvTop(names, header);
    this.#members = uniqueNames(names).map((name) =>
      `${JSON.stringify(name)}:`
    );
    this.#required = names.findLastIndex((name) => name !== "") + 1;
    this.#tableWarnings = new CsvWarnings(
      this.#out,
      names,
      header,
      this.#fromByte,
    );
    this.#tableWarnings.titleLines = this.#options.titleLines;
    this.#out.columns?.(names);
    const delimiter = this.#dialect.delimiter!.charCodeAt(0);
    if (delimiter > 127 || delimiter === 0x22) return;
    const json = new ByteWriter();
    const columns = this.#members.map((member, at) => ({
      from: json.length,
      to: json.text(`${member}"`).length,
      isNamed: names[at] !== "",
    }));
    this.#form = {
      delimiter,
      isSpaced: this.#dialect.isSpaced,
      required: this.#required,
      members: json.view,
      columns,
    };
  }
}

/** The rows of a table begin alike. A line of a cell, such as that of a stack trace, mostly differs. */
function startKind(line: string): "empty" | "number" | "text" {
  if (line.startsWith("\t")) return "empty";
  return /^-?\d/.test(line) ? "number" : "text";
}
