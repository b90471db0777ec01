/** Reports the failures of a sink in the form that the flow reads from all sinks. */
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { ConveyorError, messageOf } from "../../../base/errors.ts";
import { blamesRecord } from "../../../base/thrown_errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { Failure } from "../../../connectors/shared/contract/contract.ts";
import type { WriteAnswer } from "./worker_calls.ts";

/** A serialized WriteBatchResponse. `hide` takes secrets out of errors, because dead letters keep them. */
export function writeResults(
  batch: BatchView,
  failures: readonly Failure[],
  hide: (message: string) => string,
): WriteAnswer {
  const outcomes = new Array<Uint8Array>(batch.count).fill(written);
  for (const { from, to, error } of failures) {
    outcomes.fill(error ? failed(error, hide) : notTried, from, to);
  }
  const response = new WireWriter(64 * batch.count);
  outcomes.forEach((outcome, i) => {
    const { sourceId, partition, sequenceNumber } = batch.id(i);
    response.uint32(0x1a).fork().uint32(0x0a).fork()
      .uint32(0x0a).string(sourceId).uint32(0x10).uint32(partition)
      .uint32(0x18).uint64(sequenceNumber).ldelim().raw(outcome).ldelim();
  });
  const isAllFailed = !outcomes.includes(written);
  return { response: response.finish(), isAllFailed };
}

// The fields of a RecordWriteResult after its id.
const written = new WireWriter().uint32(0x10).bool(true).finish();
const notTried = new WireWriter().uint32(0xa0).bool(true).finish();

function failed(error: Error, hide: (message: string) => string): Uint8Array {
  const isRetryable = !(error instanceof ConveyorError) ||
    !blamesRecord(error);
  return new WireWriter().uint32(0x1a).string(hide(messageOf(error)))
    .uint32(0x20).bool(isRetryable).finish();
}
