// Pure: no I/O, no clock, no randomness.
/**
 * A rate is the count of the latest surveys, divided by their time. With a survey every 2 s, the window has five:
 *
 *   16 16 16 16 16   8 a second
 *   16 16 16  0  0   4.8
 *    0  0  1  0  0   0.1
 */
import { rateWindowMs } from "../../core/monitoring/limits.ts";
import { surveyMs } from "./limits.ts";

/** Surveys come a little late, and that must not cost the window one of them. */
const windowSecondsMax = (rateWindowMs + surveyMs / 2) / 1_000;

/** The latest surveys, which all rates share. It has at least one, so rare surveys make it longer. */
export class RateWindow {
  /** The time that each survey covers, oldest first. */
  readonly #seconds: number[] = [];

  get surveys(): number {
    return this.#seconds.length;
  }

  get seconds(): number {
    return sumOf(this.#seconds);
  }

  /** Adds a survey that was made `seconds` after the last one. */
  add(seconds: number): void {
    this.#seconds.push(seconds);
    while (this.surveys > 1 && this.seconds > windowSecondsMax) {
      this.#seconds.shift();
    }
  }
}

export class Rate {
  /** The records of the latest surveys, oldest first. Empty while the window has none. */
  readonly #counts: number[] = [];
  #records = 0;
  #perSecond = 0;

  get perSecond(): number {
    return this.#perSecond;
  }

  add(records: number): void {
    this.#records += records;
  }

  /** Ends a survey that the window has already. */
  endSurvey(window: RateWindow): void {
    const counts = this.#counts;
    if (this.#records === 0 && counts.length === 0) return;
    counts.push(this.#records);
    this.#records = 0;
    while (counts.length > window.surveys || counts[0] === 0) counts.shift();
    this.#perSecond = sumOf(counts) / window.seconds;
  }
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0);
}
