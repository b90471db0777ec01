/** One timer for many waits that must poll. A wait costs only its test, and the timer runs only while something waits. */
import { onBeat, type Timers } from "./scheduler.ts";

export class Rounds {
  readonly #ms: number;
  readonly #timers: Timers;
  readonly #looks: Set<() => void> = new Set();
  #cancel: (() => void) | undefined;

  /** A round comes each `ms`. */
  constructor(ms: number, timers: Timers = onBeat()) {
    this.#ms = ms;
    this.#timers = timers;
  }

  /** Resolves at the next round, or as soon as `signal` aborts. */
  next(signal: AbortSignal): Promise<void> {
    return this.until(() => true, signal);
  }

  /** Resolves at the first round in which `test` is true, or as soon as `signal` aborts. `test` must not throw. */
  until(test: () => boolean, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        signal.removeEventListener("abort", end);
        this.#remove(look);
        resolve();
      };
      const look = (): void => {
        if (test()) end();
      };
      signal.addEventListener("abort", end);
      this.#looks.add(look);
      this.#cancel ??= this.#later();
    });
  }

  #remove(look: () => void): void {
    this.#looks.delete(look);
    if (this.#looks.size > 0) return;
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #later(): () => void {
    return this.#timers.after(this.#ms, () => {
      this.#cancel = this.#later();
      for (const look of this.#looks) look();
    });
  }
}
