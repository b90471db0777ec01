/**
 * Notices when a source waits long for acks. Otherwise a program would seem to hang while a service
 * is away, as only its router knows the reason.
 */
import { systemScheduler } from "../lib/base/scheduler.ts";

/** Time without a settled record after which a source logs that it waits. */
const pushNoticeMs = 10_000;

/** Watches the acks of one source. Reports each stall once. */
export class StallNotice {
  readonly #onStall: () => void;
  readonly #afterMs: number;
  #cancel: (() => void) | undefined;

  /** `onStall` is called if no record is settled for `afterMs`. */
  constructor(onStall: () => void, afterMs: number = pushNoticeMs) {
    this.#onStall = onStall;
    this.#afterMs = afterMs;
  }

  pushed(): void {
    this.#cancel ??= systemScheduler.after(this.#afterMs, this.#onStall);
  }

  /** Records were settled. `areOpen` says whether others are still unsettled. */
  settled(areOpen: boolean): void {
    this.#cancel?.();
    this.#cancel = undefined;
    if (areOpen) this.pushed();
  }
}
