/** The default batches of a sink that makes a file, an object or a part on disk of each batch. */
import type { MessageInit } from "../../../proto/codec.ts";
import type { BatchPolicy } from "../../../proto/messages/router.ts";
import { durationOf } from "../../base/wire_time.ts";
import { bulkBatchBytes, bulkBatchRecords } from "../limits.ts";

export function bulkBatch(lingerMs: number): MessageInit<BatchPolicy> {
  return {
    maxRecords: bulkBatchRecords,
    maxBytes: bulkBatchBytes,
    linger: durationOf(lingerMs),
  };
}
