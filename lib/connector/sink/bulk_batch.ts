/** The default batches of a sink that makes a file, an object or a part on disk of each batch. */
import type { MessageInit } from "../../../proto/codec.ts";
import type { BatchPolicy } from "../../../proto/messages/router.ts";
import { durationOf } from "../../base/wire_time.ts";
import {
  bulkBatchBytes,
  bulkBatchRecords,
  mergedBatchShare,
  parquetBatchBytes,
  parquetBatchRecords,
  parquetLingerMs,
} from "./limits.ts";

export function bulkBatch(
  lingerMs: number,
  { format, merge }: { format?: string | undefined; merge?: unknown } = {},
): MessageInit<BatchPolicy> {
  if (format === "parquet") {
    // The size of merged files does not depend on the batch, so a smaller batch saves memory.
    const share = merge ? mergedBatchShare : 1;
    return {
      maxRecords: parquetBatchRecords * share,
      maxBytes: parquetBatchBytes * share,
      linger: durationOf(parquetLingerMs),
    };
  }
  return {
    maxRecords: bulkBatchRecords,
    maxBytes: bulkBatchBytes,
    linger: durationOf(lingerMs),
  };
}
