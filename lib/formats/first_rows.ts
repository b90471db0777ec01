/**
 * Reads the start of an input a second time, ahead of its reader, for the sample of `types: infer`. It
 * also does so if that reader continues in the middle, so a restart infers the same types.
 */
import { readChunkBytes, typeSampleBytes } from "./limits.ts";
import type { FormatReader, RowOutput } from "./row.ts";
import { RowList } from "./row_list.ts";

export class FirstRows {
  readonly #rows = new RowList();
  readonly #reader: FormatReader;
  readonly #sample: (payload: Uint8Array) => void;

  constructor(
    readerFor: (out: RowOutput) => FormatReader,
    sample: (payload: Uint8Array) => void,
  ) {
    this.#reader = readerFor(this.#rows);
    this.#sample = sample;
  }

  /** The position of the next byte of the sample. Infinite if the sample is complete. */
  get nextByte(): number {
    const { nextByte } = this.#reader;
    return nextByte < typeSampleBytes ? nextByte : Infinity;
  }

  /** Takes all that the sample needs of a chunk whose first byte has the position `start`. */
  push(chunk: Uint8Array, start: number): void {
    const end = Math.min(chunk.length, typeSampleBytes - start);
    while (this.nextByte < start + end) {
      this.#reader.push(chunk.subarray(this.nextByte - start, end));
      this.#take();
    }
    // A short first chunk is the whole input, whose last row may have no line end.
    if (start === 0 && end % readChunkBytes !== 0) {
      this.#reader.finish();
      this.#take();
    }
  }

  #take(): void {
    for (const { payload, cells } of this.#rows.take()) {
      if (cells) this.#sample(payload);
    }
  }
}
