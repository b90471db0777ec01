/**
 * Reads the start of an input a second time, ahead of its reader, for the sample of `types`. It
 * also does so if that reader continues in the middle, so a restart infers the same types.
 */
import { typeSampleBytes } from "./limits.ts";
import type { FormatReader, RowOutput } from "./row.ts";
import { RowList } from "./row_list.ts";

export class FirstRows {
  /** The reader sets it if rows without cells count too. */
  isJson = false;
  readonly #rows = new RowList();
  readonly #reader: FormatReader;
  readonly #sample: (payload: Uint8Array) => void;
  /** True after a stray quote in an earlier chunk. The sample does not go back so far. */
  #isCut = false;

  constructor(
    readerFor: (out: RowOutput) => FormatReader,
    sample: (payload: Uint8Array) => void,
  ) {
    this.#rows.hasWholeStart = true;
    this.#reader = readerFor(this.#rows);
    this.#sample = sample;
  }

  /** The position of the next byte of the sample. Infinite if the sample is complete. */
  get nextByte(): number {
    const { nextByte } = this.#reader;
    return nextByte < typeSampleBytes && !this.#isCut ? nextByte : Infinity;
  }

  /** Takes all that the sample needs of a chunk whose first byte has the position `start`. */
  push(chunk: Uint8Array, start: number): void {
    const end = Math.min(chunk.length, typeSampleBytes - start);
    // A short first chunk is the whole input, whose last row may have no line end.
    const isWhole = start === 0 && end < typeSampleBytes;
    while (this.nextByte < start + end) {
      this.#reader.push(chunk.subarray(this.nextByte - start, end));
      if (isWhole && this.nextByte === end) this.#reader.finish();
      this.#isCut = this.nextByte < start;
      this.#take();
    }
  }

  #take(): void {
    for (const { payload, cells, fault } of this.#rows.take()) {
      if (cells || this.isJson && !fault) this.#sample(payload);
    }
  }
}
