/**
 * Keeps the order of a source that sends refused records again. By the time the source knows of a refusal, it has
 * sent later records. These are refused too, until the first refused record arrives again. The source may also drop
 * that record. So the number of refused records is limited to the credit that the source had.
 */
import type { RecordIds } from "../../../../proto/record_ids.ts";

interface Refused {
  readonly partition: number;
  readonly high: number;
  readonly low: number;
}

/** The order of one stream. */
export class ResendOrder {
  #first: Refused | undefined;
  /** Number of records that the source may have sent before it knew of the refusal. */
  #sent = 0;

  /** True if the source sent the batch before it knew of a refusal. */
  isStale(ids: RecordIds): boolean {
    if (this.#first === undefined) return false;
    if (this.#sent > 0 && !comesAgain(ids, this.#first)) {
      this.#sent -= ids.count;
      return true;
    }
    this.#first = undefined;
    return false;
  }

  /** Notes a refused record. The source may have sent up to `sent` records since. */
  refused(ids: RecordIds, place: number, sent: number): void {
    const refused = {
      partition: ids.partitions[place]!,
      high: ids.sequenceHighs[place]!,
      low: ids.sequenceLows[place]!,
    };
    if (this.#first === undefined) this.#sent = sent;
    if (this.#first === undefined || isUpTo(refused, this.#first)) {
      this.#first = refused;
    }
  }
}

function comesAgain(ids: RecordIds, first: Refused): boolean {
  for (let place = 0; place < ids.count; place++) {
    const record = {
      partition: ids.partitions[place]!,
      high: ids.sequenceHighs[place]!,
      low: ids.sequenceLows[place]!,
    };
    if (isUpTo(record, first)) return true;
  }
  return false;
}

/** True if `a` is the same record as `b` or an earlier one. */
function isUpTo(a: Refused, b: Refused): boolean {
  return a.partition === b.partition &&
    (a.high < b.high || a.high === b.high && a.low <= b.low);
}
