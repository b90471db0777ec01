/**
 * The merged cells of a sheet. The XML lists them after all rows, so they are taken from the pass that verifies
 * the checksum. Only the first cell of a range has the value.
 *
 *   stored, with A2:A3 and C2:C3 merged     filled
 *   North   Leeds   30                      North   Leeds   30
 *           York                            North   York           a second 30 would double the sum
 */
import { Buffer } from "node:buffer";
import { DamagedFile } from "../format.ts";
import {
  lineBytesMax,
  sheetColumnsMax,
  sheetMergesMax,
  sheetTextCharsMax,
} from "../limits.ts";
import type { Merge } from "./sheet_header.ts";
import {
  type Cell,
  columnLetters,
  columnOf,
  type SheetRow,
} from "./sheet_rows.ts";

/** Ranges that can be part of a header. Lower ones do not count for it. */
const headerMergesMax = 2_000;

const tag = /<(?:\w+:)?mergeCell\s+ref=["']([A-Z]+)(\d+):([A-Z]+)(\d+)["']/g;

export class Merges {
  /** The ranges that can be part of a header. */
  readonly highest: Merge[] = [];
  /** The place of the first number that is merged across rows of data. */
  firstNumber: string | undefined;
  /** The last row of each range of several rows, by the `placeOf` its first cell. */
  readonly #bottoms = new Map<number, number>();
  /** For each column, the value that lower rows get. */
  readonly #open = new Map<number, { cell: Cell; bottom: number }>();
  #filledChars = 0;
  /** The start of a tag that the next chunk completes. */
  #rest = "";

  /** Takes the next chunk of the XML. Throws DamagedFile. */
  find({ buffer, byteOffset, length }: Uint8Array): void {
    const text = this.#rest +
      Buffer.from(buffer, byteOffset, length).toString("latin1");
    const end = text.lastIndexOf(">") + 1;
    this.#rest = text.slice(Math.max(end, text.length - 100));
    if (!text.includes("mergeCell")) return;
    for (const found of text.slice(0, end).matchAll(tag)) {
      const [, left, top, right, bottom] = found;
      this.#add({
        top: Number(top),
        bottom: Number(bottom),
        left: columnOf(left!),
        right: Math.min(columnOf(right!), sheetColumnsMax - 1),
      });
    }
    this.highest.sort((a, b) => a.top - b.top).splice(headerMergesMax);
  }

  /** Takes each row of data in order, and adds the values of ranges that begin above it. Throws DamagedFile. */
  filled(row: SheetRow): SheetRow {
    if (this.#bottoms.size === 0) return row;
    const added = this.#cellsFor(row);
    for (const cell of row.cells) this.#begin(row.number, cell);
    if (added.length === 0) return row;
    const chars = added.reduce((sum, { json }) => sum + json.length, 0);
    this.#filledChars += chars;
    if (chars > lineBytesMax || this.#filledChars > sheetTextCharsMax) {
      throw new DamagedFile(
        `its merged cells repeat too many characters, up to row ${row.number}; save the sheet as CSV`,
      );
    }
    const cells = [...row.cells, ...added].sort((a, b) => a.column - b.column);
    return { ...row, cells };
  }

  #add(merge: Merge): void {
    const { top, bottom, left } = merge;
    this.highest.push(merge);
    if (bottom > top) this.#bottoms.set(placeOf(top, left), bottom);
    if (this.#bottoms.size <= sheetMergesMax) return;
    throw new DamagedFile(
      `a sheet has more than ${sheetMergesMax} ranges that are merged across rows; unmerge and fill them`,
    );
  }

  /** LibreOffice can keep a value in a covered cell, and that value stays. */
  #cellsFor({ number, cells }: SheetRow): Cell[] {
    const own = new Set(cells.map(({ column }) => column)), added: Cell[] = [];
    for (const [column, { cell, bottom }] of this.#open) {
      if (bottom < number) this.#open.delete(column);
      else if (!own.has(column)) added.push(cell);
    }
    return added;
  }

  #begin(row: number, cell: Cell): void {
    const bottom = this.#bottoms.get(placeOf(row, cell.column));
    if (bottom === undefined) return;
    if (/^[-\d]/.test(cell.json)) {
      this.firstNumber ??= `${columnLetters(cell.column)}${row}`;
    } else this.#open.set(cell.column, { cell, bottom });
  }
}

function placeOf(row: number, column: number): number {
  return row * sheetColumnsMax + column;
}
