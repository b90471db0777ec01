// Pure: no I/O, no clock, no randomness.
/** Finds the record for each result of an answer. Most services answer in the order of the records. */
import type { RecordIds } from "../../../../proto/record_ids.ts";
import type { ResultView } from "../../../../proto/result_view.ts";
import { tagOf } from "./equal_ids.ts";
import { type LaneBatch, RecordStatus } from "./lane_batch.ts";
import { pairResults } from "./result_pairs.ts";

export type Results = Pick<ResultView, "ids" | "tags" | "outcome">;

const noPositions: readonly number[] = [];
const contradiction = {
  code: "DATA_LOSS",
  message:
    "the service returned several results for the record, and they differ",
};

/** True if `ids` are those of the records in the positions `sent`, in order. */
export function areIdsOf(
  ids: RecordIds | undefined,
  batch: LaneBatch,
  sent: Uint32Array,
): boolean {
  return ids?.count === sent.length &&
    countInOrder(ids, batch, sent) === sent.length;
}

export class ResultMatch {
  /** The position for each result. -1 if it has no record, or if its record is not certain. */
  positions: Int32Array = new Int32Array(0);
  /** Positions as in `Pairs`. */
  #unclear: readonly number[] = noPositions;
  #contradicted: readonly number[] = noPositions;

  /**
   * Matches the results with the records in the positions `sent`. Without `isTagged`, their ids must differ, or the
   * service must answer in order.
   */
  match(
    results: Results,
    batch: LaneBatch,
    sent: Uint32Array,
    isTagged = false,
  ): void {
    const { ids, tags } = results;
    if (this.positions.length < ids.count) {
      this.positions = new Int32Array(Math.max(64, ids.count));
    }
    this.#unclear = this.#contradicted = noPositions;
    if (
      areIdsOf(ids, batch, sent) &&
      (!isTagged || sent.every((position, n) => tags[n] === tagOf(position)))
    ) return this.positions.set(sent);
    const { recordOf, unclear, contradicted } = pairResults(
      Array.from(sent, (position) => ({
        id: keyOf(batch.idsOf(position), batch.indexes[position]!),
        tag: isTagged ? tagOf(position) : 0,
      })),
      Array.from(
        { length: ids.count },
        (_, result) => ({ id: keyOf(ids, result), tag: tags[result]! }),
      ),
      (result) => results.outcome(result),
    );
    this.positions.set(recordOf.map((n) => sent[n] ?? -1));
    this.#unclear = unclear.map((n) => sent[n]!);
    this.#contradicted = contradicted.map((n) => sent[n]!);
  }

  /** Sets the status of the records whose results could not be used. */
  markUncertain(batch: LaneBatch): void {
    for (const position of this.#unclear) batch.markUnclear(position);
    for (const position of this.#contradicted) {
      batch.fail(position, RecordStatus.Failed, contradiction);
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
