/** The changes of a buffer's logs within one transaction, and their figures. */
import { keepClock, keptSinceMs } from "../shared/buffer/keep_clock.ts";
import type { Fill } from "../shared/contract/lag.ts";
import { addLog, type Head, type LogName } from "./head.ts";
import type { Tables } from "./tables.ts";

/** The times at which records were settled are rounded up to this share of `keep`. */
const diskKeepStepShare = 1 / 1_000;

export class Logs {
  readonly #tables: Tables;
  readonly #head: Head;
  readonly #keepMs: number;
  /** -Infinity while the clock is not trusted yet. */
  readonly #keptSinceMs: number;
  /** True if records have left the logs. */
  hasTrimmed = false;

  constructor(tables: Tables, head: Head, keepMs: number, isOnce: boolean) {
    this.#tables = tables;
    this.#head = head;
    this.#keepMs = keepMs;
    this.#keptSinceMs = keptSinceMs(keepMs, isOnce);
  }

  append(name: LogName, message: Uint8Array, count: number): void {
    const index = addLog(this.#head, name), log = this.#head.logs[index]!;
    const before = log.bytes;
    log.end += count;
    log.bytes += message.length;
    log.lastMs = Math.max(log.lastMs, Math.floor(keepClock.nowMs()));
    const { end, lastMs: storedMs } = log;
    this.#tables.insert(index, { end, count, storedMs, before, message });
  }

  /** After a reset, `offset` is lower than before. */
  settle(index: number, offset: number): void {
    const log = this.#head.logs[index]!;
    const settled = Math.min(Math.max(offset, log.trimmed), log.end);
    if (this.#keepMs > 0 && settled > log.settled) {
      const stepMs = Math.ceil(this.#keepMs * diskKeepStepShare);
      const atMs = Math.ceil(this.#settledMs(log.lastMs) / stepMs) * stepMs;
      this.#tables.noteSettled(index, atMs, settled);
    }
    log.settled = settled;
  }

  /** For each log, the end of the settled records that `keep` no longer holds. */
  expiredEnds(): number[] {
    return this.#head.logs.map(({ settled }, index) =>
      this.#keepMs === 0
        ? settled
        : Math.min(settled, this.#tables.settledBy(index, this.#keptSinceMs))
    );
  }

  /** True if a log has records before its place in `ends`. */
  hasBefore(ends: readonly number[]): boolean {
    return this.#head.logs.some(({ trimmed }, index) => trimmed < ends[index]!);
  }

  /** Deletes about `bytes` of the records before `ends`. */
  trim(ends: readonly number[], bytes: number): void {
    let left = bytes;
    for (const [index, end] of ends.entries()) {
      if (left > 0) left -= this.#trim(index, end, left);
    }
  }

  /** Deletes the oldest settled records. False if they have less than `bytes`. */
  evict(bytes: number): boolean {
    let left = bytes;
    const times = this.#firstTimes();
    for (
      const index of [...times.keys()].sort((a, b) => times[a]! - times[b]!)
    ) {
      left -= this.#trim(index, this.#head.logs[index]!.settled, left);
      if (left <= 0) return true;
    }
    return false;
  }

  get hasSettled(): boolean {
    return this.#head.logs.some(({ trimmed, settled }) => trimmed < settled);
  }

  /** The bytes of the batches that have unsettled records. */
  backlogBytes(): number {
    return this.#bytesFrom("settled");
  }

  /** The rows take `usedBytes` of the file, which is more than their messages. */
  fill(usedBytes: number, capacityBytes: number): Fill {
    const heldBytes = this.#bytesFrom("trimmed");
    if (heldBytes === 0) {
      return { bytes: 0, waitingBytes: 0, capacityBytes, oldestMs: undefined };
    }
    const waitingBytes = Math.round(
      usedBytes * this.backlogBytes() / heldBytes,
    );
    const oldestMs = Math.min(...this.#firstTimes());
    return { bytes: usedBytes, waitingBytes, capacityBytes, oldestMs };
  }

  /** Too early a time would end `keep` for all settled records. After a start, only `storedMs` shows a clock that is behind. */
  #settledMs(storedMs: number): number {
    const hasJustStarted = this.#keptSinceMs === -Infinity;
    return Math.max(keepClock.latestMs(), hasJustStarted ? storedMs : 0);
  }

  #bytesFrom(start: "trimmed" | "settled"): number {
    return this.#head.logs.reduce((sum, log, index) => {
      const first = this.#tables.factsAt(index, log[start]);
      return first ? sum + log.bytes - first.before : sum;
    }, 0);
  }

  #firstTimes(): number[] {
    return this.#head.logs.map(({ trimmed }, index) =>
      this.#tables.factsAt(index, trimmed)?.storedMs ?? Number.MAX_SAFE_INTEGER
    );
  }

  /** Returns the deleted bytes. */
  #trim(index: number, end: number, bytes: number): number {
    const log = this.#head.logs[index]!;
    if (end <= log.trimmed) return 0;
    const deleted = this.#tables.delete(index, end, bytes);
    log.trimmed = Math.max(log.trimmed, deleted.reached);
    this.#tables.forgetSettled(index, log.trimmed);
    this.hasTrimmed = true;
    return deleted.bytes;
  }
}
