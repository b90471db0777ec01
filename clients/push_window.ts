/** Bounds the unsettled pushes of a caller that reads a long input. */
import { creditWindowRecords } from "../lib/core/limits.ts";
import type { AckWaits } from "./ack_waits.ts";
import { pushBatchRecords } from "./limits.ts";

/** `push` and `pushAll` stop reading at these unsettled bytes, but only if so many batches are open. */
export const pushWindowBytes = 32 * 1024 * 1024;
const pushWindowPushesMin = 20;

export class PushWindow {
  readonly #waits: AckWaits;
  #pushes = 0;
  #records = 0;
  #bytes = 0;
  #wasFull = false;
  #failure: { readonly error: unknown } | undefined;
  #isStopped = false;
  readonly #stopping = Promise.withResolvers<void>();
  #wake: () => void = () => {};

  constructor(waits: AckWaits) {
    this.#waits = waits;
  }

  /** True after `stop`, or a failed push. The caller then adds no more. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  get stopped(): Promise<void> {
    return this.#stopping.promise;
  }

  /** Ends the wait for room. */
  stop(): void {
    this.#isStopped = true;
    this.#wake();
    this.#stopping.resolve();
  }

  /** Counts a push until it ends. Resolves when there is room for another one. Rejects once a push has failed. */
  add(pushed: Promise<void>, records: number, bytes: number): Promise<void> {
    this.#count(1, records, bytes);
    void pushed
      .catch((error) => this.#fail(error))
      .then(() => this.#count(-1, records, bytes));
    this.#wasFull ||= this.#isFull;
    return this.#waitWhile(() => this.#isFull && !this.#isStopped);
  }

  /** Resolves when all pushes have ended. The rest of a backlog ends a linger, but a short input does not. */
  end(): Promise<void> {
    return this.#waitWhile(() => this.#pushes > 0);
  }

  get #isFull(): boolean {
    return this.#records + pushBatchRecords > creditWindowRecords ||
      this.#bytes >= pushWindowBytes && this.#pushes >= pushWindowPushesMin;
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
    this.stop();
  }

  #count(sign: 1 | -1, records: number, bytes: number): void {
    this.#pushes += sign;
    this.#records += sign * records;
    this.#bytes += sign * bytes;
    this.#wake();
  }

  async #waitWhile(mustWait: () => boolean): Promise<void> {
    while (!this.#failure && mustWait()) {
      this.#waits.set(this, this.#wasFull);
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
    this.#waits.set(this, false);
    if (this.#failure) throw this.#failure.error;
  }
}
