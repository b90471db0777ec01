// Pure: no I/O, no clock, no randomness.
/**
 * Decides how long a source rests after a batch, so that records collect. A batch of one record costs as much
 * CPU time as a hundred records of a large batch.
 *
 * A source rests only if its batches keep coming faster than its pace. It stops resting if its senders wait for
 * their records: then the rests collect nothing, or they lower the rate.
 *
 * With an interval of 30 ms, a record arrives every 5 ms. The first 200 go at once, and show the rate.
 * Then each rest collects six, which is the same rate, so the rests go on. Eight senders that wait for each answer
 * send 2,000 a second. Their first rest collects eight and not 60, so the source does not rest for 3 s.
 */
import type { Crowd } from "./crowd.ts";
import { RateCheck } from "./rate_check.ts";

/** Time after a quiet time in which a source does not rest. It shows the rate without rests. */
export const paceStartMs = 1_000;
/** Batches that a source may be ahead of its pace. Then it rests. */
export const paceBurstBatches = 8;
/** Rests in a row that collect nothing. Then the source does not rest for this many intervals. */
const paceUselessRestsMax = 8;
const paceOffIntervals = 100;
/**
 * Rests after which a source takes its rate without rests again. So it notices waiting senders that have joined.
 * That happens sooner after a quiet time, because the first rate was that of a cold start.
 */
const paceRestsMax = 1_000;
const paceFirstRestsMax = 50;

export class Pace {
  readonly #intervalMs: number;
  readonly #crowd: Crowd;
  readonly #source: object;
  /** The time until which the batches so far would have lasted, at one for each interval. */
  #usedUntilMs = -Infinity;
  #batchMs = -Infinity;
  #hasRested = false;
  #restsLeft = 0;
  #uselessRests = 0;
  #rates = new RateCheck();
  #offUntilMs = -Infinity;

  /** A source with several servers has a pace for each, but counts once in the crowd. */
  constructor(intervalMs: number, crowd: Crowd, source: object) {
    this.#source = source;
    this.#crowd = crowd;
    this.#intervalMs = intervalMs;
  }

  /**
   * Notes a batch, with the records since the last call. Returns the rest before the next one, from 0 to one interval.
   * `cameTogether` says that these records would have shared a batch without a rest too.
   */
  restMsAfter(records: number, nowMs: number, cameTogether = false): number {
    const commonMs = this.#crowd.intervalMsAfter(this.#source, nowMs);
    const intervalMs = Math.max(commonMs, this.#intervalMs);
    if (this.#usedUntilMs <= nowMs) {
      this.#usedUntilMs = nowMs;
      this.#turnOff(nowMs + paceStartMs, paceFirstRestsMax);
    } else {
      // The time after the end of a rest has held no sender back.
      const ms = Math.min(nowMs - this.#batchMs, intervalMs);
      this.#rates.add(records, ms, this.#hasRested);
      if (this.#hasRested) this.#judgeRest(records > 1 && !cameTogether, nowMs);
    }
    this.#batchMs = nowMs;
    const burstEndMs = nowMs + paceBurstBatches * intervalMs;
    this.#usedUntilMs = Math.min(this.#usedUntilMs, burstEndMs) + intervalMs;
    const restMs = this.#usedUntilMs - burstEndMs;
    this.#hasRested = restMs >= 1 && nowMs >= this.#offUntilMs;
    if (!this.#hasRested) return 0;
    return commonMs ? Math.ceil(intervalMs - nowMs % intervalMs) : restMs;
  }

  #judgeRest(hasCollected: boolean, nowMs: number): void {
    this.#restsLeft--;
    this.#uselessRests = hasCollected ? 0 : this.#uselessRests + 1;
    const isUseless = this.#uselessRests >= paceUselessRestsMax;
    if (isUseless || this.#rates.restsSlowSenders) {
      this.#turnOff(nowMs + paceOffIntervals * this.#intervalMs);
    } else if (this.#restsLeft === 0) this.#turnOff(nowMs + paceStartMs);
  }

  /** The source does not rest until `untilMs`, and then judges its rests afresh. */
  #turnOff(untilMs: number, restsMax = paceRestsMax): void {
    this.#offUntilMs = untilMs;
    this.#restsLeft = restsMax;
    this.#uselessRests = 0;
    this.#rates = new RateCheck();
  }
}
