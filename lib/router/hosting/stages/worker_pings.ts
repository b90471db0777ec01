/** A blocked thread reports nothing. So the router pings each Worker with sources, once for all of them. */
import { onBeat, type Timers } from "../../../base/scheduler.ts";
import { callTimeoutMs } from "../../../core/net/limits.ts";

export interface PingedSource {
  /** The time between two pings. */
  readonly pauseMs: number;
  ping(): Promise<unknown>;
  /** The Worker has not answered within `callTimeoutMs`. */
  timedOut(): void;
}

export class WorkerPings {
  readonly #sources: Set<PingedSource> = new Set();
  readonly #timers: Timers;
  /** Of the pause, or of the timeout of the open ping. */
  #cancel: (() => void) | undefined;

  constructor(timers: Timers = onBeat()) {
    this.#timers = timers;
  }

  add(source: PingedSource): Disposable {
    this.#sources.add(source);
    if (this.#sources.size === 1) this.#pingLater();
    return {
      [Symbol.dispose]: () => {
        this.#sources.delete(source);
        if (this.#sources.size === 0) this.#cancel?.();
      },
    };
  }

  #pingLater(): void {
    const [first] = this.#sources;
    this.#cancel?.();
    this.#cancel = first &&
      this.#timers.after(first.pauseMs, () => this.#ping());
  }

  #ping(): void {
    const [first] = this.#sources;
    this.#cancel = this.#timers.after(callTimeoutMs, () => {
      for (const source of this.#sources) source.timedOut();
    });
    // A ping fails only if its source has stopped.
    void first!.ping().catch(() => {}).then(() => this.#pingLater());
  }
}
