/**
 * Reads the rows of one file, object or request. To continue in the middle, it first reads the start
 * again, which has the byte order mark and the header.
 */
import { syntaxFault } from "../data/json_reader.ts";
import { scanJson } from "../data/json_scan.ts";
import { CsvParser } from "./csv_parser.ts";
import type { Format, ReadOptions } from "./format.ts";
import { readChunkBytes } from "./limits.ts";
import type { Line, LineParser, Refuse } from "./line.ts";
import { LineSplitter } from "./line_splitter.ts";
import { beginning, type Position, type RowOutput } from "./row.ts";
import { trimmedEnd, trimmedStart } from "./white_space.ts";

export class RowReader {
  readonly #splitter: LineSplitter;
  readonly #parser: LineParser;
  readonly #from: Position;

  constructor(
    format: Format,
    options: ReadOptions,
    out: RowOutput,
    from: Position = beginning,
  ) {
    const refuse: Refuse = (line, fault) => {
      // An unreadable header was passed on before.
      if (line.byte <= from.byte) return;
      out.payload.range(line.raw.view, line.raw.start, line.raw.end);
      out.endRow(line, `line ${line.line} ${fault}`);
    };
    const parser = this.#parser = parsers[format](out, refuse, options);
    this.#splitter = new LineSplitter(options.encoding, (line) => {
      const isNeeded = line.byte > from.byte || parser.needsHeader;
      if (isNeeded && line.line > options.skip_lines) parser.add(line);
      return !out.isFull;
    });
    this.#from = from;
  }

  /** The position of the byte that `push` expects next. It never goes back. */
  get nextByte(): number {
    return this.#splitter.nextByte;
  }

  get hasUnfinishedRow(): boolean {
    return this.#splitter.hasUnfinishedLine || !!this.#parser.hasUnfinishedRow;
  }

  /** Reads some of the bytes: `nextByte` says how many. The caller may then reuse their memory. */
  push(bytes: Uint8Array): void {
    const splitter = this.#splitter;
    splitter.push(bytes.subarray(0, readChunkBytes), false);
    const knowsForm = splitter.lineCount > 0 && !this.#parser.needsHeader;
    if (knowsForm && this.nextByte < this.#from.byte) splitter.jump(this.#from);
  }

  /** Reads a chunk whose first byte has the position `start`. At each step, the output may be full. */
  *steps(chunk: Uint8Array, start: number): Generator<void> {
    while (this.nextByte < start + chunk.length) {
      yield this.push(chunk.subarray(this.nextByte - start));
    }
  }

  /** Ends the rows that wait for a line end or a closing quote. */
  finish(): void {
    this.#splitter.push(new Uint8Array(0), true);
    this.#parser.finish?.();
  }
}

const parsers: Record<
  Format,
  (out: RowOutput, refuse: Refuse, options: ReadOptions) => LineParser
> = {
  csv: (out, refuse, options) => new CsvParser(out, refuse, options),
  jsonl: (out, refuse) => ({ add: (line) => addJson(line, out, refuse) }),
  text: (out, refuse) => ({ add: (line) => addText(line, out, refuse) }),
};

function addText(line: Line, out: RowOutput, refuse: Refuse): void {
  const { text, fault } = line;
  if (fault !== undefined) return refuse(line, fault);
  out.payload.range(text.view, text.start, text.end);
  out.endRow(line);
}

function addJson(line: Line, out: RowOutput, refuse: Refuse): void {
  const { text, fault } = line;
  if (fault !== undefined) return refuse(line, fault);
  const start = trimmedStart(text.view, text.start, text.end);
  const end = trimmedEnd(text.view, start, text.end);
  if (start === end) return;
  if (scanJson(text.view, start, end) === 0) {
    const reason = syntaxFault(line.toString().trim());
    return refuse(line, `is not JSON: ${reason}`.toWellFormed());
  }
  out.payload.range(text.view, start, end);
  out.endRow(line);
}
