/** Logs the rejected records of a producer, because most callers never read an outcome. */
import { log } from "../lib/base/log.ts";
import { systemScheduler, type Timers } from "../lib/base/scheduler.ts";
import { AckStatus } from "../proto/messages/source.ts";
import { rejectionLogMs } from "./limits.ts";
import type { RecordOutcome } from "./push_ledger.ts";

/** Logs the first rejection at once. Later ones share a line, with their number and the last reason. */
export class RejectionLog {
  readonly #source: string;
  readonly #timers: Timers;
  #records = 0;
  #reason = "";
  #endPause: (() => void) | undefined;

  constructor(source: string, timers: Timers = systemScheduler) {
    this.#source = source;
    this.#timers = timers;
  }

  add(outcomes: readonly RecordOutcome[]): void {
    for (const { status, error } of outcomes) {
      if (status !== AckStatus.Rejected) continue;
      this.#records++;
      this.#reason = error;
    }
    if (this.#endPause === undefined) this.#writeAndPause();
  }

  /** Logs what is left. */
  close(): void {
    this.#endPause?.();
    if (this.#records > 0) this.#write();
  }

  #writeAndPause(): void {
    this.#endPause = undefined;
    if (this.#records === 0) return;
    this.#write();
    this.#endPause = this.#timers.after(
      rejectionLogMs,
      () => this.#writeAndPause(),
    );
  }

  #write(): void {
    log.warn("Pushed records rejected", {
      source: this.#source,
      records: this.#records,
      reason: this.#reason,
    });
    this.#records = 0;
  }
}
