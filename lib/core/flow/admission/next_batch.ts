// Pure: no I/O, no clock, no randomness.
/** Decides whether the next batch of a stream has room, before the router reads it. */
import type { Budget, SourceAccount } from "../acks/budget.ts";
import type { PulledSource } from "./pulled_source.ts";

export class NextBatch {
  readonly #budget: Budget;
  readonly #window: PulledSource["window"];
  #records: number;
  #bytes = 1;
  /** False if the size is only that of the largest batch so far. */
  #isKnown = false;

  constructor(budget: Budget, pulled: PulledSource | undefined) {
    this.#budget = budget;
    this.#window = pulled?.window;
    this.#records = pulled?.batchRecords ?? 1;
  }

  expect(records: number, bytes: number): void {
    this.#records = records;
    this.#bytes = this.#awaited(bytes);
    this.#isKnown = true;
  }

  taken(records: number, bytes: number): void {
    this.#records = Math.max(this.#records, records);
    this.#bytes = Math.max(this.#bytes, this.#awaited(bytes));
    this.#isKnown = false;
  }

  /** `account` is undefined before the first batch. */
  fits(account: SourceAccount | undefined): boolean {
    const budget = this.#budget;
    if (account === undefined) return budget.mayReadAhead;
    const records = account.records === 0 ? 1 : this.#records;
    const window = this.#window;
    if (
      window &&
      (account.records + records > window.records ||
        account.bytes >= window.bytes)
    ) return false;
    if (budget.recordRoom(account) < records) return false;
    // One large batch in the past must not stop the small ones of an idle source.
    return budget.fits(account, this.#bytes) ||
      !this.#isKnown && account.isIdle && budget.mayReadAhead;
  }

  /** True if only other sources can free the room for it. */
  isCrowdedOut(account: SourceAccount): boolean {
    const bytes = this.#isKnown || account.isIdle ? this.#bytes : 1;
    return this.#budget.isCrowdedOut(account, 1, bytes);
  }

  /** A batch above the limit of the router is rejected, so it waits for no room. */
  #awaited(bytes: number): number {
    return bytes <= this.#budget.bounds.bytesMax ? bytes : 1;
  }
}
