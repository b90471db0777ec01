// Pure: no I/O, no clock, no randomness.
/** A list of offsets that stores only its gaps. It lives until its records are settled. */
export class OffsetRuns {
  last: number | undefined;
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
}
