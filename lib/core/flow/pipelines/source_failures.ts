/** The reasons why a record of a connector becomes a dead letter at its source stage. */
import type { RecordView } from "../../../../proto/record_view.ts";
import { largeRecordMessage } from "../../large_record.ts";
import { readerSuffix } from "../../topology/buffer_stages.ts";
import type { CompiledStage } from "../../topology/types.ts";
import { unreadableReason } from "../../topology/unreadable_routes.ts";
import type { Failure } from "../failure.ts";

export function unreadableFailure(view: RecordView, i: number): Failure {
  return { code: "INVALID_ARGUMENT", message: unreadableReason(view, i) };
}

/**
 * A connector sends a large record alone. A buffer must deliver each acked record, though its new id
 * makes it larger. A mirror needs each record too.
 */
export function tooLargeFailure(
  { id, selector, stopsAtFailure }: CompiledStage,
  view: RecordView,
  bytesMax = Infinity,
): Failure | undefined {
  if (view.count !== 1 || !selector.hosted || stopsAtFailure) return undefined;
  const bytes = view.ends[0]! - view.starts[0]!;
  if (bytes <= bytesMax || id.endsWith(readerSuffix)) return undefined;
  const record = {
    id: { idempotencyKey: view.idempotencyKey(0) },
    metadata: Object.fromEntries(view.metadata(0)),
  };
  return {
    code: "OUT_OF_RANGE",
    message: `${
      largeRecordMessage(record, bytes, bytesMax)
    }. Raise --max-message-bytes, and replay the dead letter`,
  };
}
