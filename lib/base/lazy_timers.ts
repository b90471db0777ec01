/**
 * Timers that cost little if they are canceled soon, as the timeouts of calls are. To set and clear a timer of the
 * runtime takes more CPU time than most calls. So a long time gets such a timer only if it is still wanted a moment later.
 */
import type { Clock } from "./clock.ts";

/** A timeout of at least twice this time gets a timer of the runtime only after this time. */
const lazyTimerMs = 1_000;

type After = (ms: number, work: () => void) => () => void;

interface LongTimer {
  readonly endMs: number;
  /** Undefined once the timer has ended. */
  work: (() => void) | undefined;
  cancel: (() => void) | undefined;
}

export class LazyTimers {
  readonly #after: After;
  readonly #clock: Clock;
  /** These have no timer of the runtime yet. */
  readonly #unset: LongTimer[] = [];
  #cancelSetting: (() => void) | undefined;
  #running = 0;

  constructor(after: After, clock: Clock) {
    this.#after = after;
    this.#clock = clock;
  }

  readonly after: After = (ms, work) => {
    if (!(ms >= 2 * lazyTimerMs)) return this.#after(ms, work);
    const endMs = this.#clock.monotonicMs() + ms;
    const timer: LongTimer = { endMs, work, cancel: undefined };
    this.#running++;
    this.#unset.push(timer);
    this.#cancelSetting ??= this.#after(lazyTimerMs, () => this.#setAll());
    return () => this.#end(timer);
  };

  #setAll(): void {
    this.#cancelSetting = undefined;
    const nowMs = this.#clock.monotonicMs();
    for (const timer of this.#unset.splice(0)) {
      const { endMs, work } = timer;
      if (!work) continue;
      timer.cancel = this.#after(Math.max(0, Math.ceil(endMs - nowMs)), () => {
        this.#end(timer);
        work();
      });
    }
  }

  #end(timer: LongTimer): void {
    if (!timer.work) return;
    timer.cancel?.();
    timer.work = timer.cancel = undefined;
    const unset = this.#unset;
    while (unset.length > 0 && !unset.at(-1)!.work) unset.pop();
    if (--this.#running > 0) return;
    // Nothing may keep the process alive.
    this.#cancelSetting?.();
    this.#cancelSetting = undefined;
  }
}
