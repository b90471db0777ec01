/**
 * The rows of one input that the source has not sent yet, in their order. Plain rows of CSV, JSON and Parquet are
 * collected as the lines of a block. Such a run ends at the next record, and becomes records itself if it is short.
 *
 *   rows read                                     events
 *   3,500 lines                                   a block
 *   900 lines, a record                           a block, and a batch with the record
 *   99 lines, a record, 99 lines, a record, …     one batch
 */
import { BatchBuilder } from "../../../core/records/batch_builder.ts";
import {
  type Block,
  BlockBuilder,
  type BlockShape,
} from "../../../core/records/blocks/block.ts";
import { recordsOf } from "../../../core/records/blocks/block_records.ts";
import { outputBytes, outputRows } from "../formats/limits.ts";
import type { LineMaker, Position, RowEnd } from "../formats/row.ts";
import type { ReadRows } from "../contract/contract.ts";

/** Bytes of the records that a block of a file stands for. Fewer than the least, between other rows, go as records. */
const blockBytes = 1024 * 1024;
const blockBytesMin = 128 * 1024;
/** If fewer plain rows come between two doubtful rows, the next rows go as records without a try. */
const runRowsMin = 10;
const runPauseRows = 100;

/** All that a cursor needs of a row. `start` and `length` describe its last line. */
export interface RowMark extends Position {
  readonly start: number;
  readonly length: number;
  readonly checksum: number;
}

/** The maker of lines, and what the records of its rows have in common. */
export interface Run {
  readonly rows: LineMaker;
  shape: BlockShape;
}

/** The lines of a block of payloads. */
export class PayloadLines implements LineMaker {
  readonly builder: BlockBuilder = new BlockBuilder();
  readonly nameBytes = 0;

  takeColumns(): [] {
    return [];
  }
}

const markNumbers = 5;
/** About the bytes of a record's key and metadata. */
const idBytes = 64;

export class PendingRows {
  readonly #wantsBlocks: boolean;
  /** The rows before `#batch`. */
  readonly #ready: (BatchBuilder | Block)[] = [];
  /** An idle file has no batch. */
  #batch: BatchBuilder | undefined;
  /** Its rows follow those of `#batch`. */
  #run: Run | undefined;
  /** The records that must come before the next line is tried. */
  #pause = 0;
  #count = 0;
  #taken = 0;
  /** The numbers of a RowMark for each row. Later rows reuse the array. */
  #marks: number[] = [];
  #lastTaken: RowMark | undefined;

  constructor(wantsBlocks: boolean) {
    this.#wantsBlocks = wantsBlocks;
  }

  get batch(): BatchBuilder {
    return this.#batch ??= new BatchBuilder();
  }

  /** Undefined if the next row must be a record. */
  get lines(): LineMaker | undefined {
    // A block that is ready still has the memory of the run.
    return this.#pause > 0 || this.#ready.length > 0
      ? undefined
      : this.#run?.rows;
  }

  /** The number of all rows so far, including the taken rows. */
  get total(): number {
    return this.#taken + this.#count;
  }

  get isFull(): boolean {
    if (this.#ready.length > 0) return true;
    const batch = this.#batch, bytes = batch?.payload.length ?? 0;
    return this.#wantsBlocks
      ? (batch?.count ?? 0) >= outputRows || bytes >= outputBytes ||
        this.#runBytes >= blockBytes
      : this.#count >= outputRows || bytes + this.#runBytes >= outputBytes;
  }

  /** About the bytes of the records that the run stands for. */
  get #runBytes(): number {
    if (!this.#run) return 0;
    const { builder, nameBytes } = this.#run.rows;
    return builder.lines.length + builder.count * (nameBytes + idBytes);
  }

  /** The last row so far. */
  get last(): RowMark | undefined {
    const count = this.#count;
    return count ? markAt(this.#marks, count - 1) : this.#lastTaken;
  }

  /** The start of the unfinished row in the payloads of `batch`. */
  get rowStart(): number {
    const { borders, count } = this.batch;
    // With `| 0`, V8 keeps the length of each ByteWriter a small integer.
    return borders[4 * count + 2]! | 0;
  }

  /** Moves the unfinished row to a run of `PayloadLines`. The row must be valid JSON. */
  moveToLines(): void {
    const { lines, rowStart, batch: { payload } } = this;
    lines!.builder.lines.range(payload.view, rowStart, payload.length);
    payload.length = rowStart;
  }

  /** Ends the run before a record whose payload is written already. Returns the batch that has this payload. */
  beginRecord(): BatchBuilder {
    const lines = this.lines;
    if (this.#pause > 0) this.#pause--;
    if (!lines) return this.batch;
    if (lines.builder.count < runRowsMin) this.#pause = runPauseRows;
    const { rowStart, batch: { payload } } = this;
    const row = payload.written.slice(rowStart);
    payload.length = rowStart;
    this.#endRun(false);
    this.batch.payload.raw(row);
    return this.batch;
  }

  /** Notes the place of the row that has just ended. */
  mark(end: RowEnd, offset: number, checksum: number): void {
    const { byte, line, start, raw } = end;
    const marks = this.#marks, at = this.#count++ * markNumbers;
    marks[at] = byte + offset;
    marks[at + 1] = line;
    marks[at + 2] = start;
    marks[at + 3] = raw.end - raw.start;
    marks[at + 4] = checksum | 0;
  }

  /** Says that the next rows have other columns. */
  dropRun(): void {
    this.#endRun(!this.#batch?.count);
    this.#run = undefined;
  }

  /** Removes the rows. Lines begin only after a full batch, so a small input needs no `newRun`. */
  take(
    cursorAt: (mark: RowMark, i: number) => string,
    newRun: () => Run | undefined,
  ): ReadRows[] {
    const { isFull } = this;
    const marks = this.#marks.slice(0, this.#count * markNumbers);
    this.#lastTaken = this.last;
    this.#endRun(!this.#batch?.count);
    // A file that is at its end must not keep memory. A slow stream reads on while its block waits.
    this.#run = isFull ? this.#run ?? newRun() : undefined;
    if (!isFull) this.#marks = [];
    const all = this.#ready.splice(0);
    if (this.#batch?.count) all.push(this.#batch);
    this.#batch = undefined;
    this.#taken += this.#count;
    let next = this.#count = 0;
    return all.map((batch) => {
      const from = next;
      next += batch.count;
      const cursorAfter = cursorsOf(marks, from, cursorAt);
      return { kind: "records", batch, cursorAfter };
    });
  }

  /** With `isAlone`, also a short run stays a block. */
  #endRun(isAlone: boolean): void {
    const run = this.#run, columns = run?.rows.takeColumns();
    if (!run?.rows.builder.count) return;
    const isBlock = this.#wantsBlocks &&
      (isAlone || this.#runBytes >= blockBytesMin);
    if (JSON.stringify(columns) !== JSON.stringify(run.shape.columns)) {
      run.shape = { ...run.shape, columns: columns! };
    }
    const block = run.rows.builder.take(run.shape);
    if (!isBlock) return void recordsOf(block, undefined, this.batch);
    this.#ready.push(...this.#batch?.count ? [this.#batch] : [], block);
    this.#batch = undefined;
  }
}

/** The function holds no row. */
function cursorsOf(
  marks: readonly number[],
  from: number,
  cursorAt: (mark: RowMark, i: number) => string,
): (i: number) => string {
  return (i) => cursorAt(markAt(marks, from + i), i);
}

function markAt(marks: readonly number[], i: number): RowMark {
  const at = i * markNumbers;
  return {
    byte: marks[at]!,
    line: marks[at + 1]!,
    start: marks[at + 2]!,
    length: marks[at + 3]!,
    checksum: marks[at + 4]! >>> 0,
  };
}
