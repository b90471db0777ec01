/**
 * Flushes of a sink. If the caller waits for a flush, the writes in flight end first, as their
 * records are pending too. If not, the flush only starts. At most one such flush runs and one
 * follows it, for any number of requests.
 */
import { RunningWork } from "./running_work.ts";

/** Tracks the writes in flight of a sink, and runs its flushes. */
export class SinkFlush {
  readonly #flush: () => Promise<bigint>;
  readonly #report: (error: unknown) => void;
  readonly #writing = new RunningWork();
  #running: Promise<void> | undefined;
  /** True if a write has ended since the last flush began. */
  #holdsRecords = false;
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
  during<T>(write: Promise<T>): Promise<T> {
    return this.#writing.during(write.finally(() => this.#holdsRecords = true));
  }

  /**
   * Waits for the writes in flight, then flushes. Resolves with the number of records made durable.
   */
  async complete(): Promise<bigint> {
    await this.#writing.present();
    return await this.now();
  }

  /** Flushes the writes that have ended. */
  async now(): Promise<bigint> {
    this.#holdsRecords = false;
    try {
      return await this.#flush();
    } catch (error) {
      this.#holdsRecords = true;
      throw error;
    }
  }

  /** Starts a flush. Resolves when it has ended, and never rejects. */
  begin(): Promise<void> {
    this.#again = true;
    return this.#running ??= this.#run();
  }

  /** Flushes the last writes, because their records are acked and nobody else will ask. */
  async close(): Promise<void> {
    await this.#writing.present();
    await this.#running;
    if (this.#holdsRecords) await this.begin();
  }

  async #run(): Promise<void> {
    while (this.#again) {
      this.#again = false;
      try {
        await this.now();
      } catch (error) {
        this.#report(error);
      }
    }
    this.#running = undefined;
  }
}
