/** The default batches of a sink that makes a file, an object or a part on disk of each batch. */
import type { MessageInit } from "../../../proto/codec.ts";
import type { BatchPolicy } from "../../../proto/messages/router.ts";
import { durationOf } from "../../base/wire_time.ts";
import {
  bulkBatchBytes,
  bulkBatchRecords,
  parquetBatchBytes,
  parquetBatchRecords,
  parquetLingerMs,
} from "../limits.ts";

export function bulkBatch(
  lingerMs: number,
  format?: string,
): MessageInit<BatchPolicy> {
  if (format === "parquet") {
    return {
      maxRecords: parquetBatchRecords,
      maxBytes: parquetBatchBytes,
      linger: durationOf(parquetLingerMs),
    };
  }
  return {
    maxRecords: bulkBatchRecords,
    maxBytes: bulkBatchBytes,
    linger: durationOf(lingerMs),
  };
}
