/**
 * Shares the thread between the writes and the reads of a file. A flush blocks the thread, and a read sends one batch
 * between two flushes. So a busy source would build a backlog, although its sinks are idle.
 *
 *   a flush stores 4,000 records in 6 ms, and a reader is behind   the next flush waits for 8,000 read records, or 12 ms
 *   no reader has moved since that flush, as in an outage          the next flush does not wait
 */
import { systemClock } from "../../base/clock.ts";
import { inTime } from "../../base/pause.ts";

/** After a flush, readers that are behind get this many times its records, or its time. The next flush waits. */
const diskReadFactor = 2;

export class ReadersTurn {
  /** The logs whose readers have moved since the last flush, and have more to read. */
  readonly #behind = new Set<number>();
  #recordsLeft = 0;
  #endMs = 0;
  #end: () => void = () => {};

  /** Notes a flush of this many records, which has begun at `startMs`. */
  begin(records: number, startMs: number): void {
    const nowMs = systemClock.monotonicMs();
    this.#behind.clear();
    this.#recordsLeft = diskReadFactor * records;
    this.#endMs = nowMs + diskReadFactor * (nowMs - startMs);
  }

  noteRead(log: number, records: number, hasMore: boolean): void {
    this.#recordsLeft -= records;
    if (hasMore) this.#behind.add(log);
    else this.#behind.delete(log);
    if (this.#isOver) this.#end();
  }

  async over(): Promise<void> {
    const leftMs = this.#endMs - systemClock.monotonicMs();
    if (this.#isOver || leftMs <= 0) return;
    await inTime(leftMs, new Promise<void>((resolve) => this.#end = resolve));
  }

  get #isOver(): boolean {
    return this.#behind.size === 0 || this.#recordsLeft <= 0;
  }
}
