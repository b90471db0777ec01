/**
 * The acks of a hosted source on their way to its Worker. Each message wakes the Worker. A source that has just saved
 * its cursor has no use for acks until its next save, so the acks of a trickle wait for that time.
 */
import type { Timers } from "../../../base/scheduler.ts";
import { cursorSaveMs } from "../../../sdk/cursors/limits.ts";
import type { Acks } from "../worker/worker_calls.ts";

type Ack = Acks["ranges"][number];

export class SourceAcks {
  readonly #send: (acks: Acks) => void;
  readonly #timers: Timers;
  readonly #acks: Ack[] = [];
  #isTrickle = false;
  /** Set while acks are held. */
  #cancelHold: (() => void) | undefined;

  constructor(send: (acks: Acks) => void, timers: Timers) {
    this.#send = send;
    this.#timers = timers;
  }

  add(ack: Ack): void {
    if (this.#acks.push(ack) > 1 || this.#cancelHold) return;
    // One answer of a sink can settle many batches. If their acks go together, the source stores a
    // position at the end of the sink's batch, and the sink can recognise a repeat.
    queueMicrotask(this.#flush);
  }

  /** The source has sent records, and does not wait for the router. */
  offered(): void {
    this.#isTrickle = true;
  }

  cursorSaved(): void {
    if (!this.#isTrickle) return;
    this.#cancelHold ??= this.#timers.after(cursorSaveMs, this.#flush);
  }

  /**
   * Sends all acks now, and holds no others until the source offers records again. The end of a read can come before
   * the microtask of its last ack, and the Worker ignores the acks of an ended read.
   */
  release(): void {
    this.#isTrickle = false;
    this.#flush();
  }

  readonly #flush = (): void => {
    const wereHeld = this.#cancelHold !== undefined;
    this.#cancelHold?.();
    this.#cancelHold = undefined;
    if (this.#acks.length === 0) return;
    this.#send({ ranges: this.#acks.splice(0), wereHeld });
  };
}
