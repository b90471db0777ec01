// Pure: no I/O, no clock, no randomness.
/**
 * The sequence numbers that the latest records of a partition had. An offset does not tell them, because numbers can
 * begin anywhere and have gaps. For example, 700, 701, 702 and 950 make the runs 700 to 702, and 950 to 950.
 */

/** The runs of consecutive sequence numbers that a partition remembers for `conveyor trace`, before its present run. */
export const seenRunsMax = 128;

/** A run takes the upper 32 bits of its numbers, the lower bits of its first, and those after its last. */
const runFields = 3;

export class SeenNumbers {
  #high = 0;
  #from = 0;
  #to = 0;
  /** A ring of earlier runs. */
  readonly #runs: number[] = [];
  #next = 0;

  add(low: number, high: number): void {
    if (low !== this.#to || high !== this.#high) this.#beginRun(low, high);
    this.#to++;
  }

  has(low: number, high: number): boolean {
    const runs = [...this.#runs, this.#high, this.#from, this.#to];
    for (let at = 0; at < runs.length; at += runFields) {
      if (runs[at] !== high) continue;
      if (runs[at + 1]! <= low && low < runs[at + 2]!) return true;
    }
    return false;
  }

  #beginRun(low: number, high: number): void {
    if (this.#to > this.#from) {
      const at = this.#next * runFields;
      this.#runs[at] = this.#high;
      this.#runs[at + 1] = this.#from;
      this.#runs[at + 2] = this.#to;
      this.#next = (this.#next + 1) % seenRunsMax;
    }
    this.#high = high;
    this.#from = low;
    this.#to = low;
  }
}
