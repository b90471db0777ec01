/**
 * Pushes a long input in batches, and stops at the first rejection.
 *
 * Example: the batches 1 to 40 are in flight, and the router rejects batch 3 during a pause. No batch
 * 41 is sent. When the other 39 have ended, the call throws the rejected records of all 40. So the
 * caller knows the result of each record that was sent, and an endless input cannot fill the memory.
 */
import { batched } from "./batched.ts";
import { pushBatchRecords, pushLingerMs } from "./limits.ts";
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

  async function read(): Promise<void> {
    let batches = 0;
    let countedBytes = client.addedBytes();
    for await (const each of batched(records, pushBatchRecords, pushLingerMs)) {
      if (window.isStopped) return;
      const batch = batches++;
      const pushed = client.push(each)
        .then(count, (error) => countRejection(batch, error));
      // A subclass can add its batch later, so the next batch counts those bytes.
      const bytes = client.addedBytes() - countedBytes;
      countedBytes += bytes;
      await window.add(pushed, each.length, bytes);
      if (window.isStopped) return;
    }
  }

  // An input that waits for its next record must not delay the error.
  await Promise.race([read(), window.stopped]);
  await window.end();
  if (rejections.length === 0) return summary;
  rejections.sort((a, b) => a.batch - b.batch);
  throw new PushError(
    rejections.flatMap(({ error }) => error.outcomes.filter(isRejected)),
    rejections.flatMap(({ error }) => error.records),
    summary,
  );
}
