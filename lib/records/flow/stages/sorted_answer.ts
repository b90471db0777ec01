// Pure: no I/O, no clock, no randomness.
/** Sorts the records of an answer by what the service did with them. */
import { type LaneBatch, RecordStatus } from "../calls/lane_batch.ts";
import { nothingFound } from "../failure.ts";

/** The positions of an answered call, by status. */
export interface SortedAnswer {
  /** True if the service processed a record. It works then, and the failed records are at fault. */
  readonly hasPassed: boolean;
  readonly failedForGood: readonly number[];
  /** Failed, but another attempt may pass. */
  readonly failed: readonly number[];
  /** To be sent again without counting an attempt. */
  readonly notTried: readonly number[];
  /** True if some of those were tried, but their results were unclear. */
  readonly isUnclear: boolean;
}

/**
 * Sorts the positions of a call by status, and notes which failed records were overtaken. `sent` are the positions
 * that were in the request. Cached answers say nothing about the service.
 */
export function sortAnswer(
  batch: LaneBatch,
  positions: Uint32Array,
  sent: Uint32Array,
): SortedAnswer {
  const { statuses, overtaken } = batch;
  const at = (status: RecordStatus): number[] =>
    Array.from(positions).filter((position) => statuses[position] === status);
  const failed = at(RecordStatus.Failed);
  const unclear = at(RecordStatus.Unclear);
  const lastPassed = sent.findLast((position) =>
    statuses[position] === RecordStatus.Done
  );
  for (const position of failed) {
    if (lastPassed !== undefined && position < lastPassed) {
      overtaken.add(position);
    }
  }
  return {
    hasPassed: lastPassed !== undefined ||
      failed.some((position) => batch.failures.get(position) === nothingFound),
    failedForGood: at(RecordStatus.FailedForGood),
    failed,
    notTried: [...at(RecordStatus.NotTried), ...unclear],
    isUnclear: unclear.length > 0,
  };
}
