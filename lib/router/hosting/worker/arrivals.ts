// Pure: no I/O, no clock, no randomness.
/**
 * Tells whether the requests of a port come together. Senders that wait for each answer get their answers together,
 * so they come back together, however slow the sink or the network is. Other requests are spread over time.
 */

/** Time after the first request that follows an answer. A later request has not come together with it. */
const togetherMsMax = 10;

export class Arrivals {
  /** The first request since the last answer. */
  #firstMs: number | undefined;
  #cameTogether = true;

  answered(): void {
    this.#firstMs = undefined;
  }

  arrived(nowMs: number): void {
    this.#firstMs ??= nowMs;
    if (nowMs - this.#firstMs > togetherMsMax) this.#cameTogether = false;
  }

  /** True if the requests since the last call came together. */
  take(): boolean {
    const cameTogether = this.#cameTogether;
    this.#cameTogether = true;
    return cameTogether;
  }
}
