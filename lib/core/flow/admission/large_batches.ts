// Pure: no I/O, no clock, no randomness.
/** Decides whether a batch can never enter, however long it waits. */
import type { RecordView } from "../../../../proto/record_view.ts";
import { WireReader } from "../../../../proto/wire.ts";
import { readerSuffix } from "../../topology/buffer_stages.ts";
import type { BudgetLimits } from "../acks/budget.ts";

/** The field of the records in a RecordBatch. */
export const recordTag = 0x12;

/** A durable buffer has accepted its records earlier, perhaps under a higher bound, and must hand them all on. */
export function largestRecordOf(
  bounds: BudgetLimits,
  sourceId: string,
): number {
  return sourceId.endsWith(readerSuffix)
    ? bounds.bytesMax
    : bounds.recordBytesMax;
}

/** True if the batch, which has `bytes`, or one of its records is above its bound. */
export function isOversized(
  bounds: BudgetLimits,
  { ids, count, starts, ends }: RecordView,
  bytes: number,
): boolean {
  if (bytes <= bounds.recordBytesMax) return false;
  if (bytes > bounds.bytesMax) return true;
  const bytesMax = largestRecordOf(bounds, ids.firstSourceId);
  for (let place = 0; place < count; place++) {
    if (ends[place]! - starts[place]! > bytesMax) return true;
  }
  return false;
}

/** True if a serialized batch has more than `max` records. It keeps nothing, whereas a view takes memory for each. */
export function hasMoreRecords(batch: Uint8Array, max: number): boolean {
  const reader = new WireReader(batch);
  let count = 0;
  while (reader.pos < reader.end && count <= max) {
    const tag = reader.tag();
    if (tag === recordTag) count++;
    reader.skip(tag & 7, tag >>> 3);
  }
  return count > max;
}
