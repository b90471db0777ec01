/** The cursors of the records of one event. They live until the records are settled, so they are small. */
import { cursorOf, markOf } from "./position.ts";

/** A list of offsets that stores only its gaps. */
export class OffsetRuns {
  last: number | undefined;
  /** The checksum of each message, if the cursors have marks. */
  readonly sums: number[] = [];
  #count = 0;
  readonly #runs: { readonly index: number; readonly offset: number }[] = [];

  add(offset: number): void {
    if (offset - 1 !== this.last) {
      this.#runs.push({ index: this.#count, offset });
    }
    this.last = offset;
    this.#count++;
  }

  at(i: number): number {
    const { index, offset } = this.#runs.findLast(({ index }) => index <= i)!;
    return offset + i - index;
  }

  markAt(i: number): string | undefined {
    const sum = this.sums[i];
    return sum === undefined ? undefined : markOf(this.at(i) - 1, sum);
  }
}

/** This closure is made here, so that it keeps no batch in memory. */
export function cursors(
  origin: string,
  epoch: number,
  offsets: OffsetRuns,
): (i: number) => string {
  return (i) =>
    cursorOf(origin, { epoch, offset: offsets.at(i), mark: offsets.markAt(i) });
}
