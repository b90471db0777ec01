/** Replaces a record that the router cannot hold by its first bytes, marked as unreadable. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { unreadableType } from "../../base/unreadable_type.ts";
import { BatchBuilder, type FirstId } from "../../data/batch_builder.ts";
import { BatchView } from "../../data/batch_view.ts";
import { changeEntry } from "../../data/table_change.ts";
import { largeRecordMessage } from "../../records/large_record.ts";
import { readerSuffix } from "../../records/pipeline/buffer_stages.ts";
import { cutRecordBytes } from "../limits.ts";

/**
 * `bytes` and the result are batches of one record. Throws OutOfRange for a buffer, which has the
 * only copy of an acked record, and for a change that a mirror needs.
 */
export function cutRecord(
  bytes: Uint8Array,
  id: FirstId,
  bytesMax: number,
): Uint8Array {
  const record = new BatchView(bytes).record(0);
  const reason = largeRecordMessage(record, bytes.length, bytesMax);
  const isForMirror = changeEntry.position in record.metadata;
  if (isForMirror || id.sourceId.endsWith(readerSuffix)) {
    throw new ConveyorError(
      Code.OutOfRange,
      `${reason}. The source waits at this record: raise --buffer-total-bytes`,
    );
  }
  const { file, line } = record.metadata ?? {};
  const batch = new BatchBuilder();
  batch.add({
    id: record.id,
    recordType: unreadableType,
    payload: record.payload?.subarray(
      0,
      Math.min(cutRecordBytes, bytesMax / 2),
    ),
    metadata: {
      ...file && line && { file, line },
      error:
        `${reason}. Only its first bytes are kept: raise --buffer-total-bytes, and get it from the source again`,
    },
  });
  return batch.serialize(id);
}
