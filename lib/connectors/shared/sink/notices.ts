/** Finds the notices of a source with `existing_rows`. They have no row, and no function can drop them. */
import type { BatchView } from "../../../core/records/batch_view.ts";
import { changeEntry } from "../../../core/records/table_change.ts";

export function isNotice(batch: BatchView, i: number): boolean {
  return batch.recordType(i).endsWith(".notice") &&
    changeEntry.notice in batch.metadata(i);
}
