/**
 * Tracks calls of a service's functions. A function can outlive the gRPC call that started it, if the
 * caller leaves. The program must not close its database before the function has ended.
 */
import { PassingMap } from "../base/passing_map.ts";
import { inTime } from "../base/pause.ts";

export class RunningWork {
  readonly #running = new PassingMap<number, Promise<unknown>>();
  #count = 0;

  /** Tracks `work` until it settles. */
  async during<T>(work: T | Promise<T>): Promise<T> {
    const promise = Promise.resolve(work);
    const number = this.#count++;
    this.#running.set(number, promise);
    try {
      return await promise;
    } finally {
      this.#running.delete(number);
    }
  }

  /** Resolves when the work that runs now has ended. */
  async present(): Promise<void> {
    await Promise.allSettled(this.#running.values());
  }

  /** Resolves with true when nothing runs any longer, or with false after `ms`. */
  async idle(ms: number): Promise<boolean> {
    const ended = async (): Promise<true> => {
      while (this.#running.size > 0) await this.present();
      return true;
    };
    if (this.#running.size === 0) return true;
    return await inTime(Math.max(0, ms), ended()) ?? false;
  }
}
