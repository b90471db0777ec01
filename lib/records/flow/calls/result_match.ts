// Pure: no I/O, no clock, no randomness.
/** Finds the record for each result of an answer. Most services answer in the order of the records. */
import type { RecordIds } from "../../../../proto/record_ids.ts";
import type { LaneBatch } from "./lane_batch.ts";

/** True if `ids` are those of the records in the positions `sent`, in order. */
export function areIdsOf(
  ids: RecordIds | undefined,
  batch: LaneBatch,
  sent: Uint32Array,
): boolean {
  return ids?.count === sent.length &&
    countInOrder(ids, batch, sent) === sent.length;
}

/** Matches results with records by id. Records with the same id get their results in order. */
export class ResultMatch {
  /** The position for each result. -1 if the record was not sent or already has a result. */
  positions: Int32Array = new Int32Array(0);
  /** Number of results without a record. */
  unknown = 0;

  /** Matches the results for `ids` with the records in the positions `sent`. */
  match(ids: RecordIds, batch: LaneBatch, sent: Uint32Array): void {
    const { count } = ids;
    if (this.positions.length < count) {
      this.positions = new Int32Array(Math.max(64, count));
    }
    this.unknown = 0;
    const inOrder = countInOrder(ids, batch, sent);
    this.positions.set(sent.subarray(0, inOrder));
    if (inOrder < count) this.#matchRest(ids, batch, sent, inOrder);
  }

  #matchRest(
    ids: RecordIds,
    batch: LaneBatch,
    sent: Uint32Array,
    from: number,
  ): void {
    const owed = new Map<string, number[]>();
    for (let n = sent.length - 1; n >= from; n--) {
      const position = sent[n]!;
      const key = keyOf(batch.idsOf(position), batch.indexes[position]!);
      const same = owed.get(key);
      if (same) same.push(position);
      else owed.set(key, [position]);
    }
    for (let result = from; result < ids.count; result++) {
      const position = owed.get(keyOf(ids, result))?.pop() ?? -1;
      if (position < 0) this.unknown++;
      this.positions[result] = position;
    }
  }
}

/** Number of results at the start that are in the order of the records. */
function countInOrder(
  ids: RecordIds,
  batch: LaneBatch,
  sent: Uint32Array,
): number {
  const { sequenceLows, sequenceHighs, partitions, sourceIds } = ids;
  const { indexes, bufferOf } = batch;
  const both = Math.min(ids.count, sent.length);
  let result = 0;
  while (result < both) {
    // The inner loop stays in one buffer, so that its columns are read only once.
    const number = bufferOf[sent[result]!]!;
    const other = batch.buffers[number]!.view.ids;
    for (; result < both; result++) {
      const position = sent[result]!;
      if (bufferOf[position] !== number) break;
      const index = indexes[position]!;
      if (
        sequenceLows[result] !== other.sequenceLows[index] ||
        sequenceHighs[result] !== other.sequenceHighs[index] ||
        partitions[result] !== other.partitions[index] ||
        sourceIds[result] !== other.sourceIds[index]
      ) return result;
    }
  }
  return result;
}

function keyOf(ids: RecordIds, i: number): string {
  return `${ids.partitions[i]}/${ids.sequenceHighs[i]}/${ids.sequenceLows[i]}/${
    ids.sourceIds[i]
  }`;
}
