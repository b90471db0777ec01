/** The default batches of a sink that makes a file, an object or a part on disk of each batch. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { BatchPolicy } from "../../../../proto/messages/router.ts";
import { durationOf } from "../../../base/wire_time.ts";

/** Records and bytes of a batch for `file`, `s3` and `clickhouse`. More go into the next batch. */
const bulkBatchRecords = 10_000;
const bulkBatchBytes = 16 * 1024 * 1024;
/** The same for Parquet, whose readers are slow with small files, and the time that a batch waits. */
export const parquetBatchRecords = 80_000;
export const parquetBatchBytes = 24 * 1024 * 1024;
const parquetLingerMs = 10_000;
/** With `merge`, a batch has this share of these records and bytes. */
const mergedBatchShare = 0.5;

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
