// Pure: no I/O, no clock, no randomness.
/**
 * Records per second, from the counts of surveys. The latest count decides, unless records come so seldom that it would
 * jump. With a survey every 2 s:
 *
 *   40 40 40 0           20, 20, 20, 0. A steady flow shows each change at once.
 *   20000 0              10000, 0. A burst is over when it is over.
 *   1 0 0 1 0 1 0 0 1    0.5, 0, 0, 0.5, 0, and then about 0.2 until the records stay away.
 */

/** If successive surveys count so many records, a rate is that of the latest one. */
const steadyRecords = 20;
/** Otherwise it is the average of so many surveys with records, if their counts and their times are this close. */
const rhythmArrivalsMin = 3;
const rhythmArrivalsMax = 8;
const rhythmSizeFactor = 4;
const rhythmGapMsMax = 70_000;

/** A survey that has counted records. */
interface Arrival {
  readonly records: number;
  /** The time since the arrival before it. */
  readonly gapSeconds: number;
}

export class Rate {
  /** The latest arrivals that have a like size, oldest first. */
  #arrivals: Arrival[] = [];
  #records = 0;
  #silentSeconds = 0;
  #perSecond = 0;

  get perSecond(): number {
    return this.#perSecond;
  }

  add(records: number): void {
    this.#records += records;
  }

  /** Ends a survey that was made `seconds` after the last one. */
  endSurvey(seconds: number): void {
    const records = this.#records;
    if (records === 0 && this.#arrivals.length === 0) return;
    this.#records = 0;
    this.#silentSeconds += seconds;
    if (this.#silentSeconds * 1_000 > rhythmGapMsMax) this.#arrivals = [];
    if (records > 0) this.#arrive(records, seconds);
    this.#perSecond = this.#rhythm() ?? records / seconds;
  }

  #arrive(records: number, seconds: number): void {
    const gapSeconds = this.#silentSeconds;
    const isSteady = gapSeconds === seconds && records >= steadyRecords;
    const unlike = this.#arrivals.findLastIndex((each) =>
      Math.max(each.records / records, records / each.records) >
        rhythmSizeFactor
    );
    const earlier = isSteady ? [] : this.#arrivals.slice(unlike + 1);
    this.#arrivals = [...earlier, { records, gapSeconds }]
      .slice(-rhythmArrivalsMax);
    this.#silentSeconds = 0;
  }

  /** The average since the first arrival. Undefined if there are too few, or if two more should have come. */
  #rhythm(): number | undefined {
    if (this.#arrivals.length < rhythmArrivalsMin) return undefined;
    const later = this.#arrivals.slice(1);
    const gaps = later.map(({ gapSeconds }) => gapSeconds);
    if (this.#silentSeconds >= 2 * Math.max(...gaps)) return undefined;
    return later.reduce((sum, { records }) => sum + records, 0) /
      gaps.reduce((sum, gap) => sum + gap);
  }
}
