/** The rest of a busy source between two batches, in which records collect. `Pace` decides its length. */
import { systemClock } from "../../../base/clock.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import { threadCrowd } from "./crowd.ts";
import { Pace } from "./pace.ts";

export class Rest {
  readonly #pace: Pace;
  /** The messages that the pace has not got yet. */
  #messages = 0;
  #endMs = -Infinity;
  #wake: (() => void) | undefined;

  constructor(intervalMs: number) {
    this.#pace = new Pace(intervalMs, threadCrowd, this);
  }

  /** Counts messages that have arrived, also those of a backlog. */
  count(messages: number): void {
    this.#messages += messages;
  }

  /** Notes a batch that has left nothing behind. The time until the pipeline takes it counts as rest. */
  begin(cameTogether = false): void {
    const nowMs = systemClock.monotonicMs();
    this.#endMs = nowMs +
      this.#pace.restMsAfter(this.#messages, nowMs, cameTogether);
    this.#messages = 0;
  }

  /** Resolves when the rest is over. */
  async over(): Promise<void> {
    const leftMs = this.#endMs - systemClock.monotonicMs();
    if (leftMs < 1) return;
    const cancel = systemScheduler.after(Math.ceil(leftMs), () => this.end());
    await new Promise<void>((resolve) => this.#wake = resolve);
    cancel();
  }

  /** Ends the rest now, as when a batch is full or the read stops. */
  end(): void {
    this.#endMs = -Infinity;
    this.#wake?.();
  }
}
