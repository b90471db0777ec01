/** Reads the rows of one file, object or request, from its start or from a position in it. */
import { binaryFault } from "./encoding.ts";
import { DamagedFile, type ReadFormat, type ReadOptions } from "./format.ts";
import { JsonRows } from "./json_rows.ts";
import { readChunkBytes } from "./limits.ts";
import { LineRows } from "./line_rows.ts";
import {
  beginning,
  type FormatReader,
  type RowOutput,
  type Start,
} from "./row.ts";

export class RowReader {
  readonly #rows: FormatReader;
  readonly #encoding: string | undefined;

  /** With `records_at`, any input is read as `json`. */
  constructor(
    format: ReadFormat,
    options: ReadOptions,
    out: RowOutput,
    from: Start = beginning,
  ) {
    this.#rows = format === "json" || options.records_at !== undefined
      ? new JsonRows(options, out, from)
      : new LineRows(format, options, out, from);
    this.#encoding = options.encoding;
  }

  /** The position of the byte that `push` expects next. It never goes back. */
  get nextByte(): number {
    return this.#rows.nextByte;
  }

  get hasUnfinishedRow(): boolean {
    return this.#rows.hasUnfinishedRow;
  }

  /** Throws DamagedFile if these first bytes are those of a binary file. */
  requireText(start: Uint8Array): void {
    const fault = binaryFault(start, this.#encoding);
    if (fault !== undefined) throw new DamagedFile(fault);
  }

  /** Reads some of the bytes: `nextByte` says how many. The caller may then reuse their memory. */
  push(bytes: Uint8Array): void {
    this.#rows.push(bytes.subarray(0, readChunkBytes));
  }

  /** Reads a chunk whose first byte has the position `start`. At each step, the output may be full. */
  *steps(chunk: Uint8Array, start: number): Generator<void> {
    while (this.nextByte < start + chunk.length) {
      yield this.push(chunk.subarray(this.nextByte - start));
    }
  }

  /** Ends the rows that wait for a line end, a closing quote or a closing bracket. */
  finish(): void {
    this.#rows.finish();
  }
}
