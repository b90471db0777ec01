/**
 * Tells the next replay of a dead letter which sinks have its record, if a stop has ended the last one.
 *
 *   A replay sends order 7 to "mail" and "book".   "mail" confirms, and "book" is down.
 *   The router stops.                              The dead letter stays, and the receipt of "mail" is stored.
 *   The next replay starts in the same way.        It skips "mail". With another record or start, it skips nothing.
 */
import { createHash } from "node:crypto";
import type { AckTracker } from "../acks/ack_tracker.ts";
import type { FindPassages } from "../dues/standings.ts";
import type { ReplayHistory } from "../flow_context.ts";

/** The `Passage` of one dead letter. */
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
  findPassages: FindPassages,
): Map<string, ReplayReceipts> {
  const batches = [...new Set(replays.keys().map((it) => tracker.batchOf(it)))];
  const passages = new Map(
    findPassages(batches).map((it, at) => [batches[at]!, it]),
  );
  const found = new Map<string, ReplayReceipts>();
  for (const [slot, { letterId, start, failure, refusal }] of replays) {
    const { batch, place } = tracker.originOf(slot);
    const passage = passages.get(batch)?.[place];
    if (failure || refusal || passage === undefined) continue;
    found.set(letterId, { start, receipts: [...passage] });
  }
  return found;
}
