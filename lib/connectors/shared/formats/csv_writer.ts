/**
 * Writes JSON objects, and the rows of blocks, as rows of CSV or TSV. A value that needs no change is copied as bytes,
 * and numbers keep their digits.
 */
import { cachedText } from "../../../../proto/text_cache.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import { changed, ofSink } from "../../../base/problem.ts";
import { optionText } from "../../../base/option_words.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import {
  type Block,
  BlockCells,
  type BlockColumn,
} from "../../../core/records/blocks/block.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { writeCellJson } from "../../../core/records/cell_json.ts";
import { isNullCell } from "../../../core/records/cell_marks.ts";
import { fieldText, memberAt, rawJSON } from "../../../core/records/field.ts";
import { readJson } from "../../../core/records/json/json_reader.ts";
import {
  JsonFlag,
  type JsonParts,
} from "../../../core/records/json/json_scan.ts";
import type { WriteOptions } from "./format.ts";
import { trimmedEnd, trimmedStart } from "./white_space.ts";

interface Column {
  readonly name: string;
  /** The index of the member with this name in the present record, or -1. */
  member: number;
  /** A name with dots is a path, unless a member has that name. */
  readonly path: readonly string[] | undefined;
}

const formulaStart = /^(\s*[=+\-@]|[\t\r])/;
/** Such as `-1.5e3`, `+5%`, `-$5.50` and `-1 234,50 €`. A phone number has other groups. */
const signedNumber =
  /^ *[+-](inf(inity)?|\p{Sc}?[.,]?\d([\d.,]|[ '\u00a0\u202f](?=\d{3}\b))*(e[+-]?\d+)?\s?[%\p{Sc}]?)$/iu;

/** True for a text that a spreadsheet would run. */
function isFormula(text: string): boolean {
  return formulaStart.test(text) && !signedNumber.test(text);
}

/** The name that a cell of our own header stands for. */
export function unguarded(cell: string): string {
  return cell[0] === "'" && isFormula(cell.slice(1)) ? cell.slice(1) : cell;
}

/** What a byte of a JSON value asks for. */
const needsQuotes = 1;
const needsParsing = 2;

const nullStart = 0x6e;

export class CsvWriter {
  readonly delimiter: string;
  /** 0 if the delimiter has several bytes. */
  readonly #delimiterByte: number;
  readonly #options: WriteOptions;
  readonly #special: RegExp;
  /** True if an empty text is `""`, and so differs from NULL. A sink with `columns` writes both alike. */
  readonly #quotesEmpty: boolean;
  readonly #byName: ReadonlyMap<string, Column>;
  readonly #columns: readonly Column[];
  readonly #needs: Uint8Array = new Uint8Array(256);
  readonly #log: Pick<Log, "warn"> | undefined;
  /** The columns that no record has had. Undefined after the first batch. */
  #unseen: Set<string> | undefined;
  /** The cells that got a `'`, and their number at the last warning. */
  #guarded = 0;
  #reported = 0;
  readonly #guardedColumns = new Set<string>();
  #reportedColumns = 0;
  /** The payload of the present record, once a path has needed it. */
  #payload: unknown;
  /** The JSON of a cell of a block. */
  readonly #json = new ByteWriter();

  constructor(
    format: "csv" | "tsv",
    options: WriteOptions,
    log?: Pick<Log, "warn">,
  ) {
    this.#log = log;
    if (!options.refusesOthers) this.#unseen = new Set(options.columns);
    this.#options = options;
    this.#quotesEmpty = format === "csv" && !!options.refusesOthers;
    this.delimiter = options.delimiter ?? (format === "csv" ? "," : "\t");
    // A spreadsheet may split CSV at another delimiter than ours, so all usual ones are quoted.
    this.#special = format === "csv" ? /[",;\t\r\n]/ : /["\t\r\n]/;
    this.#byName = new Map(options.columns!.map((name) => [name, {
      name,
      member: -1,
      path: name.includes(".") ? name.split(".") : undefined,
    }]));
    this.#columns = options.columns!.map((name) => this.#byName.get(name)!);
    const needs = this.#needs;
    const delimiter = new TextEncoder().encode(this.delimiter);
    this.#delimiterByte = delimiter.length === 1 ? delimiter[0]! : 0;
    needs[delimiter[0]!] = delimiter.length > 1 ? needsParsing : needsQuotes;
    if (format === "csv") needs[0x2c] = needs[0x3b] = needsQuotes;
    // The cell of a block has these without an escape.
    needs.fill(needsParsing, 0, 32);
    needs[0x5c] = needs[0x22] = needsParsing;
  }

  get header(): string {
    const cells = this.#options.columns!.map((name) => this.#cell(name, name));
    return cells.length > 0 ? `${cells.join(this.delimiter)}\n` : "";
  }

  /** `flags` and `members` are from the scan of the payload of record `i`. */
  row(
    batch: BatchView,
    i: number,
    flags: number,
    members: JsonParts,
    out: ByteWriter,
  ): void {
    const rowStart = out.length;
    this.#payload = undefined;
    let hasValue = this.#findMembers(batch, flags, members);
    for (let at = 0; at < this.#columns.length; at++) {
      const { name, member, path } = this.#columns[at]!;
      if (at > 0) this.#delimit(out);
      if (member >= 0) {
        const start = members.valueStarts[member]!;
        const end = members.valueEnds[member]!;
        const isEmpty = end - start === 2 && batch.bytes[start] === 0x22;
        if (isEmpty && this.#quotesEmpty && !isNullCell(batch, i, name)) {
          out.text('""');
        }
        if (this.#copy(batch.view, start, end, out)) continue;
        out.text(this.#cell(readJson(batch, start, end, rawJSON), name));
      } else if (path) {
        const value = this.#valueAt(path, batch, i);
        hasValue ||= value !== undefined;
        out.text(this.#cell(value, name));
      }
    }
    if (!hasValue) {
      const names = this.#options.columns!.join(", ");
      throw new ConveyorError(
        Code.InvalidArgument,
        members.count === 0 && this.#options.refusesOthers
          ? "The payload has no field"
          : `The payload has none of the columns ${names}`,
      );
    }
    // Readers skip an empty line.
    out.text(out.length === rowStart ? '""\n' : "\n");
    if (this.#unseen) this.#noteColumns(this.#unseen, batch, i);
  }

  /** Returns the function that writes a row of the block. Undefined unless the block has just the columns of the header. */
  rowsOf(block: Block): ((row: number, out: ByteWriter) => void) | undefined {
    const { columns, around } = block.shape, own = this.#columns;
    const isAlike = !around && columns.length === this.#byName.size &&
      columns.length === own.length &&
      columns.every(({ name }, k) => name === own[k]!.name);
    if (!isAlike) return undefined;
    this.#unseen?.clear();
    const cells = new BlockCells(block);
    return (row, out) => {
      const rowStart = out.length;
      cells.moveTo(row);
      for (let k = 0; k < columns.length; k++) {
        if (k > 0) this.#delimit(out);
        if (cells.next()) this.#writeCell(cells, columns[k]!, out);
      }
      out.text(out.length === rowStart ? '""\n' : "\n");
    };
  }

  #delimit(out: ByteWriter): void {
    if (this.#delimiterByte) out.byte(this.#delimiterByte);
    else out.text(this.delimiter);
  }

  #writeCell(
    { view, start, end }: BlockCells,
    { name, form }: BlockColumn,
    out: ByteWriter,
  ): void {
    if (start < end && (form === "text" || form === "number")) {
      if (this.#copyText(view, start, end, form === "text", out)) return;
    }
    const json = this.#json;
    json.length = 0;
    writeCellJson(json, form, view, start, end);
    const from = trimmedStart(json.view, 0, json.length);
    const to = trimmedEnd(json.view, from, json.length);
    if (to - from === 2 && json.bytes[from] === 0x22 && this.#quotesEmpty) {
      out.text('""');
    }
    if (this.#copy(json.view, from, to, out)) return;
    out.text(this.#cell(readJson(json, from, to, rawJSON), name));
  }

  /** Follows the last row of a batch. Warns once of the columns that the whole first batch lacks, as they may be misspelt. */
  endBatch(records: number): void {
    for (const column of this.#unseen ?? []) {
      this.#log?.warn(
        "No record has this column, so its cells are empty",
        { column, records },
        changed(ofSink("Check", "columns")),
      );
    }
    this.#unseen = undefined;
    if (
      this.#guarded >= 10 * this.#reported ||
      this.#guardedColumns.size > this.#reportedColumns
    ) this.reportGuarded();
  }

  reportGuarded(): void {
    if (this.#guarded === this.#reported) return;
    this.#reportedColumns = this.#guardedColumns.size;
    this.#log?.warn(
      "Cells that a spreadsheet would run as formulas got a ' in front",
      {
        cells: this.#reported = this.#guarded,
        columns: [...this.#guardedColumns].join(", "),
      },
      changed(
        ofSink("If no spreadsheet opens them, set", "escape_formulas", false),
      ),
    );
  }

  #valueAt(path: readonly string[], batch: BatchView, i: number): unknown {
    const { starts, ends } = batch.payloads;
    this.#payload ??= readJson(batch, starts[i]!, ends[i]!, rawJSON);
    return memberAt(this.#payload, path);
  }

  #noteColumns(unseen: Set<string>, batch: BatchView, i: number): void {
    for (const name of unseen) {
      const { member, path } = this.#byName.get(name)!;
      if (member >= 0 || path && this.#valueAt(path, batch, i) !== undefined) {
        unseen.delete(name);
      }
    }
  }

  /** Returns false if no column has a member. */
  #findMembers(
    { bytes }: BatchView,
    flags: number,
    { count, nameStarts, nameEnds, valueStarts }: JsonParts,
  ): boolean {
    for (const column of this.#columns) column.member = -1;
    let isFound = false;
    for (let member = 0; member < count; member++) {
      const text = cachedText(bytes, nameStarts[member]!, nameEnds[member]!);
      const isEscaped = flags & JsonFlag.Escapes && text.includes("\\");
      const name = isEscaped ? JSON.parse(`"${text}"`) : text;
      const column = this.#byName.get(name);
      if (column) {
        column.member = member;
        isFound = true;
      } else if (
        this.#options.refusesOthers && bytes[valueStarts[member]!] !== nullStart
      ) throw this.#noColumn(name);
    }
    return isFound;
  }

  #noColumn(name: string): ConveyorError {
    return new ConveyorError(
      Code.InvalidArgument,
      `The field ${quote(name)} is not in the header ${
        quote(this.#options.columns!.join(this.delimiter))
      }, which cannot change any more. List the fields to write in ${
        optionText("sink", "columns")
      }, or write JSON lines`,
    );
  }

  /** Writes a JSON value as `#cell` would. Returns false if the value must be parsed for that. */
  #copy(view: DataView, start: number, end: number, out: ByteWriter): boolean {
    const first = view.getUint8(start);
    if (first === nullStart) return true;
    if (first === 0x5b || first === 0x7b) return false;
    const quotes = first === 0x22 ? 1 : 0;
    return this.#copyText(view, start + quotes, end - quotes, quotes > 0, out);
  }

  #copyText(
    view: DataView,
    start: number,
    end: number,
    isString: boolean,
    out: ByteWriter,
  ): boolean {
    if (isString && this.#options.escape_formulas) {
      const first = trimmedStart(view, start, end);
      if (first < end && startsFormula(view.getUint8(first))) return false;
    }
    const needs = copyAhead(out, view, start, end, this.#needs);
    if (needs & needsParsing) return false;
    if (needs === 0) out.length += end - start;
    else out.byte(0x22).range(view, start, end).byte(0x22);
    return true;
  }

  #cell(value: unknown, column: string): string {
    let text = fieldText(value) ?? "";
    if (this.#options.escape_formulas && isFormula(text)) {
      text = `'${text}`;
      this.#guarded++;
      this.#guardedColumns.add(column);
    }
    return this.#special.test(text) || text.includes(this.delimiter)
      ? `"${text.replaceAll('"', '""')}"`
      : text;
  }
}

/** Copies bytes behind the end of `out`, whose length stays. Returns all that they ask for in `table`. */
function copyAhead(
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
  table: Uint8Array,
): number {
  out.reserve(end - start);
  const target = out.view;
  let needs = 0, at = start, to = out.length;
  for (; at + 4 <= end; at += 4, to += 4) {
    const word = view.getInt32(at, true);
    target.setInt32(to, word, true);
    needs |= table[word & 255]! | table[word >> 8 & 255]! |
      table[word >> 16 & 255]! | table[word >>> 24]!;
  }
  for (; at < end; at++, to++) {
    const byte = view.getUint8(at);
    target.setUint8(to, byte);
    needs |= table[byte]!;
  }
  return needs;
}

/** True for `=`, `+`, `-` and `@`. */
function startsFormula(byte: number): boolean {
  return byte === 0x3d || byte === 0x2b || byte === 0x2d || byte === 0x40;
}
