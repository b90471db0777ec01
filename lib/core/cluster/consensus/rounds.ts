/**
 * Lets frequent callers go on together, so that they share their messages to other nodes.
 *
 * With a gap of 50 ms:
 *   A comes at 0 ms, and goes on at once.
 *   B comes at 10 ms, and C at 40 ms. Both go on at 50 ms.
 *   Nobody waits at 100 ms, so no timer is left. D comes at 120 ms, and goes on at once.
 */
import type { Timers } from "../../../base/scheduler.ts";

export class Rounds {
  readonly #gapMs: number;
  readonly #timers: Timers;
  readonly #waiting: (() => void)[] = [];
  /** Set during a gap. */
  #cancel: (() => void) | undefined;
  #isClosed = false;

  constructor(gapMs: number, timers: Timers) {
    this.#gapMs = gapMs;
    this.#timers = timers;
  }

  /** Resolves when the next round begins. */
  next(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      if (!this.#cancel) this.#begin();
    });
  }

  /** From now on, no caller waits. Idempotent. */
  close(): void {
    this.#isClosed = true;
    this.#cancel?.();
    this.#begin();
  }

  #begin(): void {
    this.#cancel = this.#waiting.length === 0 || this.#isClosed
      ? undefined
      : this.#timers.after(this.#gapMs, () => this.#begin());
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
