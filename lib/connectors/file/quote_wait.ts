// Pure: no I/O, no clock, no randomness.
/**
 * Decides when an open quote at the end of a followed file counts as stray. The rest of a long cell comes
 * soon. But the rows after a stray quote would wait for ever.
 */
import type { OpenQuote } from "../shared/formats/row.ts";

/** Time after which an open quote in a followed file counts as stray, if the later lines look like rows. */
export const openQuoteWaitMs = 60_000;
/** The same for a file that has not changed, if the source goes by the file's own time. */
const openQuoteQuietMs = 600_000;

export class QuoteWait {
  readonly #lastLineAfterMs: number;
  /** The position of the row, and the time at which it was first seen open. */
  #start = -1;
  #sinceMs = 0;

  constructor(lastLineAfterMs = Infinity) {
    this.#lastLineAfterMs = lastLineAfterMs;
  }

  /** `quietMs` is the time since the file has changed. */
  isOver(
    quote: OpenQuote | undefined,
    nowMs: number,
    quietMs: number,
  ): boolean {
    if (quote === undefined) return false;
    if (quote.start !== this.#start) {
      [this.#start, this.#sinceMs] = [quote.start, nowMs];
    }
    const isLong = nowMs - this.#sinceMs >= openQuoteWaitMs ||
      quietMs >= openQuoteQuietMs;
    return isLong && (quote.looksStray || quietMs >= this.#lastLineAfterMs);
  }
}
