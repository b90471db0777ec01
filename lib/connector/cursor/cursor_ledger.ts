// Pure: no I/O, no clock, no randomness.
/** Numbers the records of one read, and finds the cursor up to which all of them are settled. */

export class CursorLedger {
  #cursor: string | undefined;
  /** The number of the first entry. */
  #first: bigint;
  /** The records from the oldest unsettled one on. */
  readonly #entries: { cursor?: string | undefined; isSettled: boolean }[] = [];

  constructor(cursor: string | undefined, first: bigint) {
    this.#cursor = cursor;
    this.#first = first;
  }

  /** All records up to this cursor are settled. */
  get cursor(): string | undefined {
    return this.#cursor;
  }

  /** The number of the next record. */
  get next(): bigint {
    return this.#first + BigInt(this.#entries.length);
  }

  /** The number of records after the cursor. */
  get size(): number {
    return this.#entries.length;
  }

  /**
   * Adds a record and returns its number. `isShared` is true if the record before has the same
   * cursor. That cursor then waits for both records.
   */
  add(cursor: string, isShared = false): bigint {
    const number = this.next;
    const last = this.#entries.at(-1);
    if (isShared && last) last.cursor = undefined;
    this.#entries.push({ cursor, isSettled: false });
    return number;
  }

  /** Moves to a cursor without a record, as soon as the records before it are settled. */
  skip(cursor: string): void {
    const last = this.#entries.at(-1);
    if (last) last.cursor = cursor;
    else this.#cursor = cursor;
  }

  isInFlight(number: bigint): boolean {
    return this.#entries[Number(number - this.#first)]?.isSettled === false;
  }

  /** Settles records. Numbers of other reads are ignored. */
  settle(numbers: readonly bigint[]): void {
    const entries = this.#entries;
    for (const number of numbers) {
      const entry = entries[Number(number - this.#first)];
      if (entry) entry.isSettled = true;
    }
    let count = 0;
    while (entries[count]?.isSettled) {
      this.#cursor = entries[count++]!.cursor ?? this.#cursor;
    }
    entries.splice(0, count);
    this.#first += BigInt(count);
  }
}
