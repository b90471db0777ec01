/** Counts the records in calls to services, so that a service can leave after its last one. */
import { abortable } from "../base/abortable.ts";
import { nextTurn } from "../base/pause.ts";

export class CallsInFlight {
  readonly #records: Map<string, number> = new Map();
  readonly #waiting: Map<string, (() => void)[]> = new Map();

  /** A call to the instance starts. */
  start(id: string, records: number): void {
    this.#records.set(id, this.of(id) + records);
  }

  /** The call has ended. */
  end(id: string, records: number): void {
    const left = this.of(id) - records;
    if (left > 0) {
      this.#records.set(id, left);
      return;
    }
    this.#records.delete(id);
    const waiting = this.#waiting.get(id) ?? [];
    this.#waiting.delete(id);
    for (const resolve of waiting) resolve();
  }

  /** Records in flight to an instance. */
  of(id: string): number {
    return this.#records.get(id) ?? 0;
  }

  /** Resolves when no records are in flight to the instance. */
  async none(id: string, signal: AbortSignal): Promise<void> {
    while (this.of(id) > 0) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#waiting.set(id, [...this.#waiting.get(id) ?? [], resolve]);
      await abortable(promise, signal);
      // The end of a single lookup can start the next one of its batch.
      await nextTurn();
    }
  }
}
