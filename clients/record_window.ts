/**
 * Limits the unanswered records of a stream: each record needs room at the service, and each answer
 * frees room for one more.
 */
import { recordsInFlightMax } from "../lib/core/limits.ts";
import { timeoutMsMax } from "../lib/base/limits.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Record, RecordId } from "../proto/messages/common.ts";
import { UnansweredRecords } from "./unanswered_records.ts";

export class RecordWindow {
  readonly #answered: UnansweredRecords;
  #room = 0;
  #pause: ReturnType<typeof setTimeout> | undefined;
  #over = false;
  #wake: (() => void) | undefined;

  /** `path` names the method in errors. Nothing can be sent before `open` is called. */
  constructor(path: string) {
    this.#answered = new UnansweredRecords(path);
  }

  /** The service accepts `records` unanswered ones at a time; 0 means no limit. */
  open(records: bigint): void {
    const stated = records === 0n ? recordsInFlightMax : Number(records);
    this.#room = Math.min(stated, recordsInFlightMax) - this.#answered.count;
    this.#wake?.();
  }

  /** The service has room for `records` more after `waitMs`. */
  limit(records: bigint, waitMs: number): void {
    this.#room = Math.min(Number(records), recordsInFlightMax);
    clearTimeout(this.#pause);
    this.#pause = setTimeout(() => {
      this.#pause = undefined;
      // If the service reports no room and has no records, one record is sent anyway: otherwise the
      // stream would stop for ever.
      if (this.#room <= 0 && this.#answered.count === 0) this.#room = 1;
      this.#wake?.();
    }, Math.min(waitMs, timeoutMsMax));
  }

  /** Waits for room, then counts `record` as sent. Resolves with false if the stream is over. */
  async send(record: MessageInit<Record>, field: string): Promise<boolean> {
    await this.#until(() => this.#room > 0 && this.#pause === undefined);
    if (this.#over) return false;
    this.#answered.send(record, field);
    this.#room--;
    return true;
  }

  /** Counts an answer. If it belongs to no sent record, this is DataLoss. */
  settle(id: RecordId | undefined): void {
    this.#answered.settle(id);
    this.#room++;
    this.#wake?.();
  }

  /** The service says that it has answered everything. Records without an answer are DataLoss. */
  finish(): void {
    this.#answered.finish();
  }

  /** Stops sending and wakes all waiting calls. */
  end(): void {
    clearTimeout(this.#pause);
    this.#over = true;
    this.#wake?.();
  }

  async ended(): Promise<void> {
    await this.#until(() => false);
  }

  /** Only one sender waits at a time, as the requests of a stream are made one after the other. */
  async #until(holds: () => boolean): Promise<void> {
    while (!this.#over && !holds()) {
      await new Promise<void>((resolve) => this.#wake = resolve);
      this.#wake = undefined;
    }
  }
}
