/** The limits of `lib/connectors/shared/mirror/`. Each comment says what happens at the limit. */

/** Records and bytes of a batch for a mirror. More go into the next batch. */
export const mirrorBatchRecords = 25_000;
export const mirrorBatchBytes = 8 * 1024 * 1024;
/** Tables that a mirror looks up or describes in one step. More take further steps. */
export const mirrorTablesAtOnce = 100;
/** Bytes of the records in one row of the kept changes, before compression. A mirror also has that much in its memory. */
export const mirrorKeptPartBytes = 2 * 1024 * 1024;
/** A mirror reads at most these keys and bytes of its target at once. It splits a batch that needs more. */
export const mirrorReadKeysMax = 2_000;
export const mirrorReadBytesMax = 8 * 1024 * 1024;
/** Ends a request of a mirror whose time grows with a table. The stage's timeout ends the others. */
export const mirrorRequestMs = 3_600_000;
/** A mirror stores its position in the cluster this long after a write. A restore that loses less can pass unseen. */
export const mirrorRememberMs = 500;
/** Tables of a mirror whose last write the cluster remembers. The restore of a further one passes unseen. */
export const mirrorMarksMax = 10_000;
/** Dropped columns that one entry of `exclude_columns` remembers. The entry forgets the oldest. */
export const goneExclusionsMax = 100;
/** Partitions and child tables that an excluded column remembers, also after they have left its table. It forgets the oldest. */
export const heldPartsMax = 2_000;
/** The size that a chunk of a copy aims at, and the size at which it is cut. One row can be larger. */
export const chunkBytes = 3 * 1024 * 1024;
export const chunkBytesMax = 6 * 1024 * 1024;
/** Tables that are copied together, and their rows by the server's estimate. Further tables wait for the next group. */
export const copyGroupTables = 100;
export const copyGroupRows = 20_000;
/** Pause after a chunk has failed. Changes flow meanwhile. */
export const chunkRetryMs = 500;
/** Time for a chunk or a look at the catalog. Then the source reconnects. */
export const copyStepTimeoutMs = 120_000;
/** Keys that a cursor names to be read again. With more, their table is copied again. */
export const againKeysMax = 1_000;
/** Records and payload bytes of a chunk that a source yields at a time. More go into its next event. */
export const chunkEventRecords = 2_500;
export const chunkEventBytes = 1024 * 1024;
/** After this time at one event or step, the status says what a copy waits for. */
export const copyLateMs = 1_000;
/** Rows of a source that `verify` compares at once. A page also has the size of a chunk at most. */
export const inspectionPageRows = 5_000;
/** Names of each kind of object that `verify` lists as not mirrored. It counts the others. */
export const inspectionNamesMax = 20;
/** Time that `verify` waits for the lock of a table. Then it fails. */
export const inspectionLockMs = 60_000;
/** Keys of a target that `verify` looks up at the source at once. */
export const inspectionKeys = 1_000;
/** The buckets among which the servers divide the rows of a table for `verify`. It is a power of two. */
export const digestBuckets = 1_024;
/** After this time for a page, `verify` asks for smaller ones. Below these rows, it reads the whole table instead. */
export const digestTimeoutMs = 10_000;
export const digestPageRowsMin = 1_000;
/** Keys and digests that wait for their match. With more, `verify` starts again in these rounds, and then reads the whole table. */
export const digestUnmatchedCharsMax = 6_000_000;
export const digestRounds = 16;
/** The first pause and the longest one between two questions whether the pipeline has caught up. */
export const verifyPollFirstMs = 10;
export const verifyPollMs = 200;
/** Names that a message of `cutover` or `delete` lists. It counts the others. */
export const listedNamesMax = 20;
/** After a gap, positions go on this many commits later. A target can be ahead of the cursor, but not by this much. */
export const mirrorGapCommits = 2 ** 38;
