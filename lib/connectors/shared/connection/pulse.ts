/** Lets a timeout measure silence. Work that gets answers may take longer, however far away its server is. */
import { systemClock } from "../../../base/clock.ts";
import { inTime } from "../../../base/pause.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import { pulseLookMs, pulseWaitMsMax } from "./limits.ts";

export class Pulse {
  #lastMs = -Infinity;

  constructor(private readonly onProgress?: () => void) {}

  /** Is called at each sign of progress, such as bytes from the server. */
  readonly note = (): void => {
    this.#lastMs = systemClock.monotonicMs();
    this.onProgress?.();
  };

  /** Counts `work` as progress. It must have a timeout of its own. */
  async during(work: Promise<unknown>): Promise<void> {
    const done = work.then(() => true);
    while (!await inTime(pulseLookMs, done)) this.note();
  }

  hasNotedSince(ms: number): boolean {
    return this.#lastMs > ms;
  }

  /**
   * Resolves with the result of `work`, or with undefined after `ms` without a note. If the work takes long,
   * its progress is passed on to `outer`, a few times a second.
   */
  inTime<T>(
    ms: number,
    work: Promise<T>,
    outer?: Pulse,
  ): Promise<T | undefined> {
    const { promise, resolve, reject } = Promise.withResolvers<T | undefined>();
    const startMs = systemClock.monotonicMs();
    let passedMs = startMs;
    const look = (): void => {
      const nowMs = systemClock.monotonicMs();
      if (this.hasNotedSince(passedMs) && nowMs < startMs + pulseWaitMsMax) {
        passedMs = this.#lastMs;
        outer?.note();
      } else if (nowMs >= passedMs + ms) return resolve(undefined);
      const leftMs = Math.max(1, Math.ceil(passedMs + ms - nowMs));
      cancel = systemScheduler.after(Math.min(leftMs, pulseLookMs), look);
    };
    let cancel = systemScheduler.after(Math.min(ms, pulseLookMs), look);
    work.finally(() => cancel()).then(resolve, reject);
    return promise;
  }
}
