// Pure: no I/O, no clock, no randomness.
/**
 * Estimates the records of a run from the share of its input that a source has made into records. The unit of the
 * input is the source's own: bytes or rows.
 *
 * A file has 10 MB, and an earlier run has read 4 MB. If the next 1 MB has 5,000 rows, this run has 30,000.
 */

/** A message between threads costs time, so a source tells only an estimate that has changed by this share. */
const change = 0.002;
/** Beyond this share the total was wrong, as a stale estimate is. The records are then told as infinite. */
const overrun = 1.2;

export class InputProgress {
  readonly #tell: (records: number) => void;
  #total = 0;
  #skipped = 0;
  #done = 0;
  #records = 0;
  #told = 0;

  constructor(tell: (records: number) => void = () => {}) {
    this.#tell = tell;
  }

  /** Only the first total counts, because a read that starts again has less to do. It can be an estimate. */
  expect(total: number): void {
    this.#total ||= total;
  }

  /** Notes a part of the total that has no records for this run. */
  skip(amount: number): void {
    this.#skipped += amount;
  }

  /** Notes a part of the total that has become so many records. */
  add(amount: number, records: number): void {
    if (!this.#total) return;
    this.#done += amount;
    this.#records += records;
    if (this.#done <= 0) return;
    const share = this.#done / Math.max(0, this.#total - this.#skipped);
    const now = share > overrun ? Infinity : Math.round(this.#records / share);
    if (Math.abs(now / this.#told - 1) > change) this.#tell(this.#told = now);
  }

  /** Follows one file by its position and its records so far. The bytes before its first record are skipped. */
  file(): (byte: number, records: number) => void {
    let last = { byte: 0, records: 0 };
    return (byte, records) => {
      if (records === 0) this.skip(byte - last.byte);
      else this.add(byte - last.byte, records - last.records);
      last = { byte, records };
    };
  }
}
