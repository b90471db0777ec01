// Pure: no I/O, no clock, no randomness.
/**
 * Numbers the records of one read, and finds the cursor up to which all of them are settled. It keeps
 * ranges, and asks for a cursor only when `cursor` is read. An index counts from the start of the read.
 */

/** Records with their cursors. A run without records is a cursor alone. */
interface Run {
  readonly from: number;
  readonly to: number;
  readonly cursorAfter: (i: number) => string | undefined;
}

export class CursorLedger {
  /** The sequence number of index 0. */
  readonly #first: bigint;
  /** The latest run with settled records, and the runs after it. */
  #reached: Run;
  readonly #runs: Run[] = [];
  /** The index of the oldest unsettled record, and of the next record. */
  #oldest = 0;
  #next = 0;
  /** The ends of the settled ranges after the oldest unsettled record, by their starts. */
  #settled: Map<number, number> = new Map();
  /** The ranges that have left this Map. */
  #passed = 0;
  #settledCount = 0;

  constructor(cursor: string | undefined, first: bigint) {
    this.#reached = { from: 0, to: 0, cursorAfter: () => cursor };
    this.#first = first;
  }

  /** All records up to this cursor are settled. */
  get cursor(): string | undefined {
    const { from, to, cursorAfter } = this.#reached;
    return cursorAfter(Math.min(to, this.#oldest) - from - 1);
  }

  /** The cursor after the last record, which may be in flight. */
  get end(): string | undefined {
    const { from, to, cursorAfter } = this.#runs.at(-1) ?? this.#reached;
    return cursorAfter(to - from - 1);
  }

  /** The number of the oldest unsettled record, or else of the next one. */
  get oldest(): bigint {
    return this.#first + BigInt(this.#oldest);
  }

  /** The number of the next record. */
  get next(): bigint {
    return this.#first + BigInt(this.#next);
  }

  /** The number of records from the oldest unsettled one on. */
  get size(): number {
    return this.#next - this.#oldest;
  }

  get unsettled(): number {
    return this.#next - this.#settledCount;
  }

  /** Adds one or more records, and returns the number of the first. */
  add(count: number, cursorAfter: (i: number) => string): bigint {
    const { next } = this;
    this.#runs.push({ from: this.#next, to: this.#next += count, cursorAfter });
    return next;
  }

  /** Forgets the last cursor, because the next record shares it. It then waits for both records. */
  shareLast(): void {
    while (this.#runs.at(-1)?.to === this.#next) this.#runs.pop();
  }

  /** Moves to a cursor without a record, as soon as the records before it are settled. */
  skip(cursor: string): void {
    const at = this.#next;
    if (this.#runs.at(-1)?.from === at) this.#runs.pop();
    this.#runs.push({ from: at, to: at, cursorAfter: () => cursor });
    this.#advance();
  }

  /** Only for records that are settled one by one. */
  isInFlight(number: bigint): boolean {
    const index = Number(number - this.#first);
    return this.#isOpen(index) && !this.#settled.has(index);
  }

  /**
   * Settles ranges that do not overlap. `borders` has the start and the end of each, counted from the
   * number `base`. Numbers of other reads are ignored.
   */
  settle(base: bigint, borders: readonly number[]): void {
    const offset = Number(base - this.#first);
    for (let at = 0; at < borders.length; at += 2) {
      const from = offset + borders[at]!;
      if (this.#isOpen(from)) {
        const knownEnd = this.#settled.get(from) ?? from;
        this.#settledCount += offset + borders[at + 1]! - knownEnd;
        this.#settled.set(from, offset + borders[at + 1]!);
      }
    }
    for (let to; (to = this.#settled.get(this.#oldest)); this.#oldest = to) {
      this.#settled.delete(this.#oldest);
      this.#passed++;
    }
    if (this.#passed > this.#settled.size) this.#renew();
    this.#advance();
  }

  /** A filter leaves a range for every few records. V8 frees the former tables of an old Map only in a full collection. */
  #renew(): void {
    this.#settled = new Map(this.#settled);
    this.#passed = 0;
  }

  #isOpen(index: number): boolean {
    return index >= this.#oldest && index < this.#next;
  }

  #advance(): void {
    let count = 0;
    for (const run of this.#runs) {
      if (run.from >= this.#oldest && run.to > this.#oldest) break;
      this.#reached = run;
      count++;
    }
    this.#runs.splice(0, count);
  }
}
