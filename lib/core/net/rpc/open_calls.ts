/**
 * Open calls that must be notified when the server stops. An AbortSignal would be slow: there can
 * be ten thousand streams, and it searches all its listeners whenever one is added or removed.
 */
import { PassingMap } from "../../../base/passing_map.ts";

/** The open calls of one server. */
export class OpenCalls {
  #stops = new PassingMap<number, () => void>();
  #count = 0;
  #stopped = false;

  /** True if the server has stopped. */
  get stopped(): boolean {
    return this.#stopped;
  }

  /** Registers `stop`, which is called when the server stops. Returns a number for `remove`. */
  add(stop: () => void): number {
    this.#stops.set(++this.#count, stop);
    return this.#count;
  }

  remove(number: number): void {
    this.#stops.delete(number);
  }

  /** Calls every registered function. */
  stop(): void {
    this.#stopped = true;
    const stops = this.#stops.values();
    this.#stops = new PassingMap();
    for (const stop of stops) stop();
  }
}
