// Pure: no I/O, no clock, no randomness.
/**
 * Gives one batch at a time the service to itself. Beside other calls, a crash says nothing about a record, and a
 * costly record never finds its quota full.
 */
import type { LaneBatch } from "../calls/lane_batch.ts";

export class Isolation {
  /** The open calls of the stage. */
  calls = 0;
  /** The batches whose calls must be alone. */
  readonly #suspects: Set<LaneBatch> = new Set();
  #holder: LaneBatch | undefined;

  add(batch: LaneBatch): void {
    this.#suspects.add(batch);
  }

  has(batch: LaneBatch): boolean {
    return this.#suspects.has(batch);
  }

  delete(batch: LaneBatch): void {
    this.#suspects.delete(batch);
    this.release(batch);
  }

  /** True if the batch may call now. A suspect first stops new calls, and waits for the open ones. */
  admits(batch: LaneBatch): boolean {
    if (this.has(batch)) this.#holder ??= batch;
    return !this.#holder || this.#holder === batch && this.calls === 0;
  }

  /** Lets other batches call, until this one asks again. */
  release(batch: LaneBatch): void {
    if (this.#holder === batch) this.#holder = undefined;
  }
}
