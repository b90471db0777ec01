/**
 * Flushes of a sink. If the caller waits for a flush, the writes in flight end first, as their
 * records are pending too. If not, the flush only starts. At most one such flush runs and one
 * follows it, for any number of requests.
 */

/** Tracks the writes in flight of a sink, and runs its flushes. */
export class SinkFlush {
  readonly #flush: () => Promise<bigint>;
  readonly #report: (error: unknown) => void;
  readonly #writing = new Set<Promise<unknown>>();
  #running = false;
  #again = false;

  /**
   * `flush` makes durable what the sink holds. `report` gets the errors of flushes that no caller
   * waits for.
   */
  constructor(
    flush: () => Promise<bigint>,
    report: (error: unknown) => void,
  ) {
    this.#flush = flush;
    this.#report = report;
  }

  /** Tracks `write` until it settles. */
  async during<T>(write: Promise<T>): Promise<T> {
    this.#writing.add(write);
    try {
      return await write;
    } finally {
      this.#writing.delete(write);
    }
  }

  /**
   * Waits for the writes in flight, then flushes. Resolves with the number of records made durable.
   */
  async complete(): Promise<bigint> {
    await Promise.allSettled(this.#writing);
    return await this.#flush();
  }

  /** Starts a flush without waiting for it. */
  begin(): void {
    this.#again = true;
    if (!this.#running) this.#run();
  }

  async #run(): Promise<void> {
    this.#running = true;
    while (this.#again) {
      this.#again = false;
      try {
        await this.#flush();
      } catch (error) {
        this.#report(error);
      }
    }
    this.#running = false;
  }
}
