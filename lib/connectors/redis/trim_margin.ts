// Pure: no I/O, no clock, no randomness.
/**
 * Decides whether a source may rest. Redis trims a capped stream whether or not its entries were read.
 * At 30,000 entries a second, the longest rest lets 6,000 arrive. So the stream must keep 12,000.
 */
import { crowdPaceMsMax } from "../shared/source/limits.ts";
import type { StreamCounts } from "./stream_counts.ts";

/** A source does not collect if its stream is trimmed to fewer entries. They could be gone before the next read. */
const redisCollectEntriesMin = 5_000;
/** The same for a stream that was never trimmed. A new stream can have a small cap that it has not reached yet. */
export const redisCollectNewEntriesMin = 1_000;
/** The same if the stream keeps less than what arrives during this many of the longest rests. */
const redisCollectRestsMin = 2;

export class TrimMargin {
  #added = 0;
  #readMs = -Infinity;

  /** Notes the counts of a read. False if entries could be trimmed away while the source rests. */
  allowsRestAfter(counts: StreamCounts | undefined, nowMs: number): boolean {
    if (counts?.added === undefined) return false;
    const { added, length } = counts;
    const addedPerMs = (added - this.#added) / (nowMs - this.#readMs);
    this.#added = added;
    this.#readMs = nowMs;
    const isNew = added === length;
    return length >= Math.max(
      isNew ? redisCollectNewEntriesMin : redisCollectEntriesMin,
      addedPerMs * crowdPaceMsMax * redisCollectRestsMin,
    );
  }
}
