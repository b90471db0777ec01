// Pure: no I/O, no clock, no randomness.
/**
 * Decides how long the source of a log rests after a batch, so that records collect at its server. A batch of
 * one record costs as much CPU time as a hundred records of a large batch.
 *
 * A source rests only if its batches keep coming faster than its pace. If the rests collect nothing, the
 * writer probably waits for each of its records, so the source stops resting.
 */
import type { Crowd } from "./crowd.ts";

/** Batches that a source sends at once after a quiet time. Then it keeps its pace. */
export const paceBurstBatches = 8;
/** Rests in a row that collect no second record. Then the source does not rest for this time. */
const paceUselessRestsMax = 4;
const paceOffMs = 3_000;

export class Pace {
  readonly #intervalMs: number;
  readonly #crowd: Crowd;
  readonly #source: object;
  /** The time until which the batches so far would have lasted, at one for each interval. */
  #usedUntilMs = -Infinity;
  #hasRested = false;
  #uselessRests = 0;
  #offUntilMs = -Infinity;

  /** A source with several servers has a pace for each, but counts once in the crowd. */
  constructor(intervalMs: number, crowd: Crowd, source: object) {
    this.#source = source;
    this.#crowd = crowd;
    this.#intervalMs = intervalMs;
  }

  /** Notes a batch. Returns the rest before the next one, from 0 to one interval. */
  restMsAfter(records: number, nowMs: number): number {
    if (records > 1) this.#uselessRests = 0;
    else if (this.#hasRested && ++this.#uselessRests >= paceUselessRestsMax) {
      this.#uselessRests = 0;
      this.#offUntilMs = nowMs + paceOffMs;
    }
    const commonMs = this.#crowd.intervalMsAfter(this.#source, nowMs);
    const intervalMs = commonMs || this.#intervalMs;
    const burstEndMs = nowMs + paceBurstBatches * intervalMs;
    this.#usedUntilMs = intervalMs +
      Math.min(Math.max(this.#usedUntilMs, nowMs), burstEndMs);
    const restMs = this.#usedUntilMs - burstEndMs;
    this.#hasRested = restMs >= 1 && nowMs >= this.#offUntilMs;
    if (!this.#hasRested) return 0;
    return commonMs ? Math.ceil(commonMs - nowMs % commonMs) : restMs;
  }
}
