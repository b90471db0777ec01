/**
 * Groups the records of a pulled source into batches that any router accepts. A batch takes the
 * records that are ready, up to a number and a size.
 */
import { recordBytes } from "../../clients/record_bytes.ts";
import type { MessageInit } from "../../proto/codec.ts";
import type { Record } from "../../proto/messages/common.ts";
import { systemClock } from "../base/clock.ts";
import { pullBatchBytes } from "../core/limits.ts";

/** Time for which a batch collects the records of a source that waits only briefly between them. Then it is sent. */
const pullCollectMs = 10;

/** One record, or several. An empty array shows the router that the source works. */
export type Yielded<R = MessageInit<Record>> = R | R[];

/** An empty batch that tells the router of a wait, as `awaited_acks` of a RecordBatch does. */
export type WaitNote = never[] & { readonly awaitedAcks: number };

export function waitNote(awaitedAcks: number): WaitNote {
  return Object.assign([], { awaitedAcks });
}

export function isWaitNote(item: unknown): item is WaitNote {
  return Array.isArray(item) && "awaitedAcks" in item;
}

/**
 * Yields batches of up to `recordsMax()` records. A record larger than a batch goes alone. Ends
 * with the source, or when `signal` aborts.
 */
export async function* batchedRecords(
  source: AsyncIterable<Yielded>,
  recordsMax: () => number,
  signal: AbortSignal,
): AsyncGenerator<MessageInit<Record>[], void, void> {
  let records: MessageInit<Record>[] = [];
  let bytes = 0;
  const take = (): MessageInit<Record>[] => {
    const batch = records;
    records = [];
    bytes = 0;
    return batch;
  };
  for await (const item of inReach(source, signal)) {
    if (item === pause || isWaitNote(item)) {
      if (records.length > 0) yield take();
      if (item !== pause) yield item;
      continue;
    }
    const ready = Array.isArray(item) ? item : [item];
    if (ready.length === 0) yield take();
    for (const record of ready) {
      const more = recordBytes(record);
      if (records.length > 0 && bytes + more > pullBatchBytes) yield take();
      records.push(record);
      bytes += more;
      if (records.length >= recordsMax()) yield take();
    }
  }
  if (records.length > 0) yield records;
}

/** Marks a wait for the source: the records so far can be sent. */
const pause = Symbol("pause");

/**
 * Yields the records of `source`, with a `pause` whenever the next one is not ready. Ends when
 * `signal` aborts, even if the source ignores the signal.
 */
async function* inReach<T>(
  source: AsyncIterable<T>,
  signal: AbortSignal,
): AsyncGenerator<T | typeof pause, void, void> {
  const iterator = source[Symbol.asyncIterator]();
  // Each wait has its own promise. A race with one lasting promise would keep every record.
  let interrupt = (): void => {};
  const interruptible = (next: Promise<IteratorResult<T>>) =>
    new Promise<IteratorResult<T> | typeof pause>((resolve, reject) => {
      interrupt = () => resolve(pause);
      next.then(resolve, reject);
      if (signal.aborted) interrupt();
    });
  const onAbort = (): void => interrupt();
  signal.addEventListener("abort", onAbort, { once: true });
  // A timer for each record would cost more than the record. So only a wait that outlasts its turn gets one.
  let turn: ReturnType<typeof setImmediate> | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isWaiting = false;
  let dueMs: number | undefined;
  const onTurnEnd = (): void => {
    turn = undefined;
    if (!isWaiting) return;
    // A source with a record in each millisecond always beats the timer.
    const nowMs = systemClock.monotonicMs();
    dueMs ??= nowMs + pullCollectMs;
    if (nowMs >= dueMs) interrupt();
    else timer = setTimeout(() => interrupt(), 0);
  };
  try {
    while (!signal.aborted) {
      const next = iterator.next();
      turn ??= setImmediate(onTurnEnd);
      isWaiting = true;
      let first = await interruptible(next);
      isWaiting = false;
      clearTimeout(timer);
      timer = undefined;
      if (first === pause) {
        dueMs = undefined;
        yield pause;
        first = await interruptible(next);
      }
      if (first === pause || first.done) return;
      yield first.value;
    }
  } finally {
    clearImmediate(turn);
    clearTimeout(timer);
    signal.removeEventListener("abort", onAbort);
    // Not awaited, as an iterator that waits for its next record returns only after it.
    iterator.return?.().catch(() => {});
  }
}
