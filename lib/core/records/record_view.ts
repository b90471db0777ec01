/** Turns records that are objects into a batch. */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { BatchBuilder } from "./batch_builder.ts";
import { BatchView } from "./batch_view.ts";

export function viewOfRecords(
  records: readonly MessageInit<Record>[],
): BatchView {
  const batch = new BatchBuilder();
  for (const record of records) batch.add(record);
  const first = { sourceId: "", partition: 0, sequenceNumber: 0n };
  return new BatchView(batch.serialize(first));
}
