/** The limits of `lib/connector/sink/`. Each comment says what happens at the limit. */

/** Records and bytes of a batch for `file`, `s3` and `clickhouse`. More go into the next batch. */
export const bulkBatchRecords = 10_000;
export const bulkBatchBytes = 16 * 1024 * 1024;
/** The same for Parquet, whose readers are slow with small files, and the time that a batch waits. */
export const parquetBatchRecords = 80_000;
export const parquetBatchBytes = 24 * 1024 * 1024;
export const parquetLingerMs = 10_000;
/** With `merge`, a batch has this share of these records and bytes. */
export const mergedBatchShare = 0.5;
/** Retries of a whole batch after a timeout or an unknown fault. Then the stage halves the batch. */
export const unchangedRetriesMax = 2;
/** The wait for more records at a sink that finds its CSV columns in its first batch. */
export const firstColumnsLingerMs = 200;
