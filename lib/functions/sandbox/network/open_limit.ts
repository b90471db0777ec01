// Pure: no I/O, no clock, no randomness.
/**
 * Finds how many open requests a server takes, if it answers further ones with `Retry-After`. Each such pause stops all
 * places, so the function rarely tries more. With 32 places, a limit of 8, and a pause of one second:
 *
 *   0 s     32 records start, and 24 are refused.
 *   0.2 s   The first record passes, beside 7 others. From now on, 8 run at a time.
 *   20 s    All places are used again, as the limit may have risen.
 */
import { quotaFillMs } from "../../../core/flow/scheduling/quota/limits.ts";

/** A function keeps to a server's limit of open requests for so many times its `Retry-After`. Then it tries more. */
const openLimitPauses = 20;

interface Count {
  readonly open: number;
  readonly sinceMs: number;
  readonly untilMs: number;
}

const none: Count = { open: 0, sinceMs: 0, untilMs: 0 };

export class OpenLimit {
  #limit = none;
  /** The most records that the server has lately worked on at once. */
  #peak = none;
  /** The pause of the latest refusal, until a record passes. */
  #pauseMs = 0;

  holds(nowMs: number): boolean {
    return nowMs < this.#limit.untilMs;
  }

  allows(running: number, nowMs: number): boolean {
    return running < this.#limit.open || !this.holds(nowMs);
  }

  refused(startMs: number, pauseMs: number): void {
    const { sinceMs, untilMs } = this.#limit;
    const wasInVain = sinceMs < startMs && startMs < untilMs;
    this.#pauseMs = wasInVain ? 0 : pauseMs;
    this.#limit = none;
  }

  /** The counts are the records that ran at the start and at the end of this record, with itself. */
  passed(atStart: number, atEnd: number, nowMs: number): void {
    const open = Math.min(atStart, atEnd);
    if (open >= this.#peak.open || nowMs >= this.#peak.untilMs) {
      this.#peak = { open, sinceMs: nowMs, untilMs: nowMs + quotaFillMs };
    }
    // If the server has taken far more at once, it counts something else.
    if (this.#pauseMs > 0 && 2 * atEnd > this.#peak.open) {
      const keptMs = Math.min(openLimitPauses * this.#pauseMs, quotaFillMs);
      this.#limit = { open: atEnd, sinceMs: nowMs, untilMs: nowMs + keptMs };
    }
    this.#pauseMs = 0;
  }
}
