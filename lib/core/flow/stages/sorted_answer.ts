// Pure: no I/O, no clock, no randomness.
/** Sorts the records of an answer by what the service did with them. */
import { type LaneBatch, RecordStatus } from "../calls/lane_batch.ts";
import { nothingFound } from "../failure.ts";

/** The positions of an answered call, by status. */
export interface SortedAnswer {
  /** True if the service processed a record. */
  readonly hasPassed: boolean;
  readonly failedForGood: readonly number[];
  /** Failed, but another attempt may pass. */
  readonly failed: readonly number[];
  /** True if some records were tried, but their results were unclear. */
  readonly isUnclear: boolean;
}

/** Sorts the positions of a call by status. `sent` were in the request. Cached answers say nothing about the service. */
export function sortAnswer(
  batch: LaneBatch,
  positions: Uint32Array,
  sent: Uint32Array,
): SortedAnswer {
  const { statuses } = batch;
  const at = (status: RecordStatus): number[] =>
    Array.from(positions).filter((position) => statuses[position] === status);
  const failed = at(RecordStatus.Failed);
  return {
    hasPassed:
      sent.some((position) => statuses[position] === RecordStatus.Done) ||
      failed.some((position) => batch.failures.get(position) === nothingFound),
    failedForGood: at(RecordStatus.FailedForGood),
    failed,
    isUnclear: at(RecordStatus.Unclear).length > 0,
  };
}
