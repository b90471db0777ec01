/**
 * Pushes a long input in batches, and stops at the first rejection.
 *
 * Example: the batches 1 to 40 are in flight, and the router rejects batch 3 during a pause. No batch
 * 41 is sent. When the other 39 have ended, the call throws the rejected records of all 40, and
 * the records that it has read for batch 41. The input stays open, so the caller can go on with its rest.
 */
import { BatchReader } from "./batch_reader.ts";
import { pushBatchRecords } from "./limits.ts";
import {
  countOf,
  isRejected,
  PushError,
  type PushSummary,
} from "./push_error.ts";
import type { RecordOutcome } from "./push_ledger.ts";
import type { PushWindow } from "./push_window.ts";
import type { Records } from "./record_stream.ts";
import type { RecordInput } from "./records.ts";

/** Time that a source client waits for a batch to fill. */
const pushLingerMs = 5;

type Outcomes = readonly RecordOutcome[];

/** The client that pushes the batches. */
export interface BatchPush {
  readonly window: PushWindow;
  push(batch: readonly RecordInput<string>[]): Promise<Outcomes>;
  /** The bytes of all pushes so far. */
  addedBytes(): number;
}

export async function pushBatches(
  client: BatchPush,
  records: Records<RecordInput<string>>,
  onOutcome: ((outcome: RecordOutcome) => void) | undefined,
): Promise<PushSummary> {
  const { window } = client;
  const input = new BatchReader(records);
  const summary = { accepted: 0, duplicate: 0, rejected: 0 };
  const rejections: { readonly batch: number; readonly error: PushError }[] =
    [];

  function count(outcomes: Outcomes): void {
    for (const outcome of outcomes) {
      summary[countOf(outcome)]++;
      onOutcome?.(outcome);
    }
  }

  function countRejection(batch: number, error: unknown): void {
    if (!(error instanceof PushError)) throw error;
    window.stop();
    rejections.push({ batch, error });
    count(error.outcomes);
  }

  /** Returns the records that it has read, but not sent. */
  async function send(): Promise<RecordInput<string>[]> {
    let countedBytes = client.addedBytes();
    for (let batch = 0; !window.isStopped; batch++) {
      const each = await input.read(pushBatchRecords, pushLingerMs);
      if (window.isStopped || each.length === 0) return each;
      const pushed = client.push(each)
        .then(count, (error) => countRejection(batch, error));
      // A subclass can add its batch later, so the next batch counts those bytes.
      const bytes = client.addedBytes() - countedBytes;
      countedBytes += bytes;
      await window.add(pushed, each.length, bytes);
    }
    return [];
  }

  // An input that waits for its next record must not delay the error.
  void window.stopped.then(() => input.interrupt());
  let unsent: RecordInput<string>[];
  try {
    unsent = await send();
    await window.end();
  } catch (error) {
    input.close();
    throw error;
  }
  if (rejections.length === 0) return summary;
  rejections.sort((a, b) => a.batch - b.batch);
  const rejected = rejections.flatMap(({ error }) => error.records);
  throw new PushError(
    rejections.flatMap(({ error }) => error.outcomes.filter(isRejected)),
    [...rejected, ...unsent, ...await input.arrived()],
    summary,
    input.rest(),
  );
}
