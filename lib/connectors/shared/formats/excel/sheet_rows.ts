/** Makes rows of cells from the XML of a sheet. Rows and cells without a value are left out. */
import { quote } from "../../../../base/errors.ts";
import { DamagedFile } from "../format.ts";
import { lineBytesMax, sheetColumnsMax, sheetRowsMax } from "../limits.ts";
import type { Book } from "./book.ts";
import { isoJson, numberJson } from "./cell_values.ts";
import { type Attributes, decoded, RichText, type XmlHandler } from "./xml.ts";

export interface Cell {
  /** The first column is 0. */
  readonly column: number;
  readonly json: string;
  /** True for a text, and false for a time, which is also a JSON string. */
  readonly isText: boolean;
}

export interface SheetRow {
  /** The first row is 1. */
  readonly number: number;
  /** From left to right. */
  readonly cells: Cell[];
  /** The cells with an error such as `#N/A`. They are not among `cells`. */
  errors?: string[];
  fault?: string;
  /** A formula adds up the cells of its own column. */
  hasSum?: true;
}

export class SheetRows implements XmlHandler {
  /** The rows that are complete. The caller removes them. */
  readonly rows: SheetRow[] = [];
  /** The characters of all cells so far. */
  chars = 0;
  readonly #book: Book;
  readonly #inline = new RichText();
  #row: SheetRow = { number: 0, cells: [] };
  #rowChars = 0;
  #column = -1;
  #cell: Attributes | undefined;
  #value: string | undefined;
  #formula: string | undefined;

  constructor(book: Book) {
    this.#book = book;
  }

  open(name: string, attributes: () => Attributes): void {
    if (name === "c") this.#openCell(attributes());
    else if (name === "row") this.#openRow(attributes());
    else this.#inline.open(name);
  }

  close(name: string, text: string): void {
    if (this.#cell === undefined) {
      const row = this.#row;
      if (name === "row" && (row.cells.length > 0 || row.errors || row.fault)) {
        this.rows.push(row);
      }
    } else if (name === "v") this.#value = text;
    else if (name === "f") this.#formula = text;
    else if (name === "c") this.#closeCell(this.#cell);
    else this.#inline.close(name, text);
  }

  #openRow({ r }: Attributes): void {
    const before = this.#row.number, number = Number(r ?? before + 1);
    if (
      !Number.isInteger(number) || number <= before || number > sheetRowsMax
    ) {
      throw new DamagedFile(
        `the workbook is damaged: row ${number} follows row ${before}`,
      );
    }
    this.#row = { number, cells: [] };
    this.#rowChars = 0;
    this.#column = -1;
  }

  #openCell(cell: Attributes): void {
    const column = cell.r === undefined ? this.#column + 1 : columnOf(cell.r);
    if (column <= this.#column || column >= sheetColumnsMax) {
      throw new DamagedFile(
        `the workbook is damaged: row ${this.#row.number} has a cell in a wrong place`,
      );
    }
    this.#column = column;
    this.#cell = cell;
    this.#value = this.#formula = undefined;
  }

  #closeCell({ t: type = "n", s: style = "0" }: Attributes): void {
    this.#cell = undefined;
    const row = this.#row, value = this.#value ?? "";
    if (this.#formula && sumsColumn(this.#formula, this.#column)) {
      row.hasSum = true;
    }
    if (this.#lacksResult(type)) {
      row.fault ??= `has a formula without a stored value in ${this.#place}; ` +
        "recalculate all formulas in a spreadsheet program, and save the workbook";
      return this.#add(JSON.stringify(`=${decoded(this.#formula!)}`), true);
    }
    if (type === "inlineStr" || type === "str") {
      const text = this.#inline.take() || decoded(value);
      return this.#add(JSON.stringify(text), true);
    }
    if (value.trim() === "") return;
    if (type === "e") {
      (row.errors ??= []).push(`${this.#place} ${value.slice(0, 20)}`);
      return;
    }
    const json = this.#jsonOf(type, Number(style), value.trim());
    if (json === undefined) {
      row.fault ??= `has the invalid value ${quote(value)} in ${this.#place}`;
    }
    this.#add(json ?? JSON.stringify(value), type === "s");
  }

  #lacksResult(type: string): boolean {
    if (this.#formula === undefined || type === "inlineStr") return false;
    if (type === "str") return this.#value === undefined;
    return !this.#value ||
      type === "n" && this.#value === "0" && this.#book.isUncalculated;
  }

  #jsonOf(type: string, style: number, value: string): string | undefined {
    const { texts, kinds, is1904 } = this.#book;
    const kind = kinds[style] ?? "number";
    if (type === "s") return texts[Number(value)];
    if (type === "b") return `${value === "1" || /^true$/i.test(value)}`;
    return type === "d"
      ? isoJson(value, kind)
      : numberJson(value, kind, is1904);
  }

  /** A sheet shows an empty text like an empty cell, and formulas use it for "no value". */
  #add(json: string, isText: boolean): void {
    if (json === '""') return;
    this.chars += json.length;
    if ((this.#rowChars += json.length) > lineBytesMax) {
      this.#row.fault ??= `has more than ${lineBytesMax} characters`;
    } else this.#row.cells.push({ column: this.#column, json, isText });
  }

  get #place(): string {
    return `${columnLetters(this.#column)}${this.#row.number}`;
  }
}

/** AutoSum writes `SUM(B2:B9)`, and the last row of a table has `SUBTOTAL(109,[Price])`. */
function sumsColumn(formula: string, column: number): boolean {
  const [, letters] =
    /^(?:SUM\(|SUBTOTAL\((?:10)?9,)\$?([A-Z]+)\$?\d+:\$?\1\$?\d+\)$/.exec(
      formula,
    ) ??
      [];
  return letters
    ? columnOf(letters) === column
    : /^SUBTOTAL\((10)?9,\w*\[[^[]/.test(formula);
}

/** The column of a place such as `AB7`. */
export function columnOf(place: string): number {
  let column = 0;
  for (let at = 0; place.charCodeAt(at) > 0x40; at++) {
    column = column * 26 + (place.charCodeAt(at) & 0x1f);
  }
  return column - 1;
}

export function columnLetters(column: number): string {
  const before = column < 26 ? "" : columnLetters(Math.floor(column / 26) - 1);
  return before + String.fromCharCode(0x41 + column % 26);
}
