/**
 * Tells the next replay of a dead letter which sinks have its record, if a stop has ended the last one.
 *
 *   A replay sends order 7 to "mail" and "book".   "mail" confirms, and "book" is down.
 *   The router stops.                              The dead letter stays, and the receipt of "mail" is stored.
 *   The next replay starts in the same way.        It skips "mail". With another record or start, it skips nothing.
 */
import { createHash } from "node:crypto";
import type { AckTracker } from "../acks/ack_tracker.ts";
import type { InboundBatch } from "../acks/inbound_batch.ts";
import { receiptText } from "../acks/passage.ts";
import type { ReplayHistory } from "../flow_context.ts";

/** The receipts of one dead letter, as in a `Passage`. */
export interface ReplayReceipts {
  /** As `startDigest`. */
  readonly start: string;
  readonly receipts: readonly string[];
}

/** Equal for two replays in which each part of the record has the same marks. */
export function startDigest(
  record: Uint8Array,
  start: readonly (string | number | boolean)[],
): string {
  return createHash("sha256").update(JSON.stringify(start)).update(record)
    .digest("base64");
}

/**
 * The receipts of the running replays, by the ids of their dead letters. A replay with a failed part is left out,
 * because the dead letter of that part is stored only at the end.
 */
export function runningReceipts(
  tracker: AckTracker,
  replays: ReadonlyMap<number, ReplayHistory>,
): Map<string, ReplayReceipts> {
  const byBatch = new Map<InboundBatch, Set<string>[]>();
  const found = new Map<string, ReplayReceipts>();
  for (const [slot, { letterId, start, failure, refusal }] of replays) {
    if (failure || refusal) continue;
    const { batch, place } = tracker.originOf(slot);
    const all = byBatch.getOrInsertComputed(
      batch,
      () => receiptsIn(tracker, batch),
    );
    const receipts = [...all[place]!];
    if (receipts.length > 0) found.set(letterId, { start, receipts });
  }
  return found;
}

/** By the places of the records. They include those of earlier replays. */
function receiptsIn(tracker: AckTracker, batch: InboundBatch): Set<string>[] {
  const all = Array.from({ length: batch.count }, (_, place) => {
    const passage = batch.passages?.[place];
    return new Set(passage === "settled" ? [] : passage);
  });
  tracker.receipts.forEach(batch, (giver, place, marks) => {
    all[place]!.add(receiptText(giver, marks));
  });
  return all;
}
