/**
 * Reads the rows of one file, object or request. To continue in the middle, it first reads the start
 * again, which has the byte order mark and the header.
 */
import { Buffer } from "node:buffer";
import { messageOf } from "../base/errors.ts";
import { CsvParser } from "./csv_parser.ts";
import { beginning, LineSplitter, type Position } from "./line_splitter.ts";
import type { Format, ReadOptions } from "./format.ts";
import { type Row, type RowParser, unreadableRow } from "./row.ts";

export class RowReader {
  readonly #splitter: LineSplitter;
  readonly #parser: RowParser;
  readonly #skipLines: number;
  readonly #from: Position;

  constructor(format: Format, options: ReadOptions, from = beginning) {
    this.#splitter = new LineSplitter(options.encoding);
    this.#parser = format === "csv" ? new CsvParser(options) : parsers[format];
    this.#skipLines = options.skip_lines;
    this.#from = from;
  }

  /** The position of the byte that `push` expects next. It never goes back. */
  get nextByte(): number {
    return this.#splitter.nextByte;
  }

  get hasUnfinishedRow(): boolean {
    return this.#splitter.hasUnfinishedLine || !!this.#parser.hasUnfinishedRow;
  }

  /** Returns the rows that `chunk` completes. If `isLast`, no row waits for more bytes. */
  push(chunk: Uint8Array, isLast = false): readonly Row[] {
    const parser = this.#parser;
    const from = this.#from;
    const rows: Row[] = [];
    const lines = this.#splitter.push(chunk, isLast);
    for (const line of lines) {
      if (line.line <= this.#skipLines) continue;
      if (line.byte > from.byte || parser.needsHeader) parser.add(line, rows);
    }
    if (isLast) parser.finish?.(rows);
    if (lines.length > 0 && !parser.needsHeader && this.nextByte < from.byte) {
      this.#splitter.jump(from);
    }
    return rows.filter(({ end }) => end.byte > from.byte);
  }

  /** Returns the rows that wait for a line end or a closing quote. */
  finish(): readonly Row[] {
    return this.push(new Uint8Array(0), true);
  }
}

const parsers: Record<"text" | "jsonl", RowParser> = {
  text: {
    add(end, rows) {
      if (end.fault !== undefined) rows.push(unreadableRow(end, end.fault));
      else rows.push({ end, payload: Buffer.from(end.text) });
    },
  },
  jsonl: {
    add(end, rows) {
      const text = end.text.trim();
      if (text === "" && end.fault === undefined) return;
      const fault = end.fault ?? jsonFault(text);
      if (fault !== undefined) rows.push(unreadableRow(end, fault));
      else rows.push({ end, payload: Buffer.from(text) });
    },
  },
};

function jsonFault(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return `is not JSON: ${messageOf(error).toWellFormed()}`;
  }
}
