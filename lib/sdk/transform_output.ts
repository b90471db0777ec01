/** Turns what a transform returned into the result of its record. */
import type { ConveyorRecord } from "../../clients/records.ts";
import type { MessageInit } from "../../proto/codec.ts";
import {
  type TransformResult,
  TransformStatus,
} from "../../proto/messages/transform.ts";
import { markAfter } from "../core/records/cell_marks.ts";
import { checkStrayData, outputsOf } from "../core/records/output_rules.ts";
import type { Output } from "../core/records/payload_views.ts";
import { type PlainRecord, withoutViews } from "../core/records/plain_views.ts";

/** `viewed` is `record` as the transform got it, maybe in a `batch`. Throws if the output breaks a rule. */
export function resultOfOutput(
  record: ConveyorRecord,
  output: unknown,
  viewed: PlainRecord,
  batch?: readonly PlainRecord[],
): MessageInit<TransformResult> {
  const outputs = outputsOf(output);
  return {
    originalId: record.id,
    status: statusOf(outputs.length),
    outputRecords: outputs.map((each) => {
      const made = withoutViews(each, viewed, batch);
      checkStrayData(made, "returned");
      return withOrigin(made, record);
    }),
  };
}

/** The codec checks the fields of the result. */
function withOrigin(
  made: Output,
  origin: ConveyorRecord,
): MessageInit<ConveyorRecord> {
  const { payload } = made;
  const cells = origin.cells && payload instanceof Uint8Array
    ? markAfter(origin.cells, origin.payload, payload)
    : origin.cells;
  const record = (cells ? { cells, ...made } : made) as MessageInit<
    ConveyorRecord
  >;
  return record.id?.sourceId ? record : { ...record, id: origin.id };
}

function statusOf(outputs: number): TransformStatus {
  if (outputs === 0) return TransformStatus.Filtered;
  return outputs === 1 ? TransformStatus.Success : TransformStatus.Split;
}
