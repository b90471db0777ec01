// Pure: no I/O, no clock, no randomness.
/** How much of its input a source has read, for the bar of a run. The unit is the source's own: bytes or rows. */

/** A message between threads costs time, so a source tells its share at most this often. */
const steps = 1_000;
/** Beyond this share the total was wrong, as a stale estimate is. The share is then told as infinite. */
const overrun = 1.2;

export class InputShare {
  readonly #tell: (share: number) => void;
  #total = 0;
  #done = 0;
  #toldSteps = 0;

  constructor(tell: (share: number) => void = () => {}) {
    this.#tell = tell;
  }

  /** Only the first total counts, because a read that starts again has less to do. It can be an estimate. */
  expect(total: number): void {
    this.#total ||= total;
  }

  add(amount: number): void {
    if (!this.#total || this.#toldSteps > steps) return;
    const share = (this.#done += amount) / this.#total;
    const now = share > overrun
      ? Infinity
      : Math.floor(steps * Math.min(1, share));
    if (now > this.#toldSteps) this.#tell((this.#toldSteps = now) / steps);
  }
}
