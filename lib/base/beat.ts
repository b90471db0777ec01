/**
 * Runs the periodic work of a thread at common times. To wake a thread costs much more CPU time than
 * most such work, and writes that start together share one flush of the disk. All threads have the same beats.
 */
import type { Clock } from "./clock.ts";
import { beatMs } from "./limits.ts";

type After = (ms: number, work: () => void) => () => void;

interface Due {
  readonly works: Set<{ readonly work: () => void }>;
  readonly cancel: () => void;
}

export class Beat {
  readonly #after: After;
  readonly #clock: Clock;
  /** Each thread has its own monotonic clock. With this added, their beats fall together. */
  readonly #phaseMs: number;
  /** By the time of the beat. */
  readonly #due: Map<number, Due> = new Map();
  /** The time of the latest beat. Its timer can end a moment before the clock shows that time. */
  #latestMs = -Infinity;

  constructor(after: After, clock: Clock) {
    this.#after = after;
    this.#clock = clock;
    this.#phaseMs = (clock.nowMs() - clock.monotonicMs()) % beatMs;
  }

  /** Runs `work` at the last beat within `ms`. A time shorter than a beat gets its own timer. */
  after(ms: number, work: () => void): () => void {
    if (ms < beatMs) return this.#after(ms, work);
    const nowMs = this.#clock.monotonicMs() + this.#phaseMs;
    const isEarly = this.#latestMs > nowMs && this.#latestMs < nowMs + beatMs;
    const endMs = (isEarly ? this.#latestMs : nowMs) + ms;
    const atMs = Math.floor(endMs / beatMs) * beatMs;
    const due: Due = this.#due.get(atMs) ?? {
      works: new Set(),
      cancel: this.#after(Math.ceil(atMs - nowMs), () => this.#run(atMs, due)),
    };
    const entry = { work };
    this.#due.set(atMs, due);
    due.works.add(entry);
    return () => {
      if (!due.works.delete(entry) || due.works.size > 0) return;
      due.cancel();
      this.#due.delete(atMs);
    };
  }

  #run(atMs: number, { works }: Due): void {
    this.#latestMs = atMs;
    this.#due.delete(atMs);
    for (const entry of works) {
      works.delete(entry);
      try {
        entry.work();
      } catch (error) {
        // The other work must run in any case.
        this.#after(0, () => {
          throw error;
        });
      }
    }
  }
}
