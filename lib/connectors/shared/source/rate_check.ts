// Pure: no I/O, no clock, no randomness.
/**
 * Tells whether rests lower the rate at which records arrive. That happens if senders wait for their records.
 *
 * 500 records arrive in 1,000 ms without rests, and then 1 in a rest of 30 ms. At an even rate, the rest would have
 * got 14.6 of the 501, give or take 3.8. It lacks 3.6 times that deviation, so the rest has slowed the senders.
 */

/** Standard deviations that the rests may lack by chance. If they lack more, they have slowed the senders. */
const chanceDeviationsMax = 2;

export class RateCheck {
  #records = 0;
  #ms = 0;
  /** The parts of both that fall into rests. */
  #restRecords = 0;
  #restMs = 0;

  /** Notes the records that have arrived during a time. */
  add(records: number, ms: number, isRest: boolean): void {
    this.#records += records;
    this.#ms += ms;
    if (!isRest) return;
    this.#restRecords += records;
    this.#restMs += ms;
  }

  get restsSlowSenders(): boolean {
    if (this.#restMs === 0) return false;
    const share = this.#restMs / this.#ms;
    const expected = this.#records * share;
    const deviation = Math.sqrt(expected * (1 - share));
    return expected - this.#restRecords > chanceDeviationsMax * deviation;
  }
}
