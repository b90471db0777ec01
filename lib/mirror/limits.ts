/** The limits of `lib/mirror/`. Each comment says what happens at the limit. */

/** Records and bytes of a batch for a mirror. More go into the next batch. */
export const mirrorBatchRecords = 25_000;
export const mirrorBatchBytes = 8 * 1024 * 1024;
/** Rows, or bytes, of a table's blocks from which a mirror writes them as lines. Fewer share the commit of other records. */
export const mirrorLineRowsMin = 2_500;
export const mirrorLineBytesMin = 512 * 1024;
/** The same for the rows that end a batch, which need a commit anyway. */
export const mirrorLastLineRowsMin = 200;
/** Tables that a mirror looks up or describes in one step. More take further steps. */
export const mirrorTablesAtOnce = 100;
/** Tables that a mirror writes, and that `apply` checks, at the same time, if each needs its own requests. Others wait. */
export const mirrorLanes = 8;
export const mirrorChecksAtOnce = 16;
/** After an error among such tables, a mirror writes one table at a time for this long. */
export const mirrorInTurnMs = 60_000;
/** Bytes of the records in one row of the kept changes, before compression. A mirror also has that much in its memory. */
export const mirrorKeptPartBytes = 2 * 1024 * 1024;
/** After this time, a source asks again whether a mirror needs its commits. */
export const commitsCheckMs = 2_000;
/** A mirror reads at most these keys and bytes of its target at once. It splits a batch that needs more. */
export const mirrorReadKeysMax = 2_000;
export const mirrorReadBytesMax = 8 * 1024 * 1024;
/** After this time, a mirror checks again that a target is its own and has all columns. */
export const mirrorTargetAgeMs = 10_000;
/** Ends a request of a mirror whose time grows with a table. The stage's timeout ends the others. */
export const mirrorRequestMs = 3_600_000;
/** The versions of a new origin start this much WAL above the old ones, so that a late write loses. */
export const mirrorOriginGapBytes = 2 ** 38;
/** A mirror stores its position in the cluster this long after a write. A restore that loses less can pass unseen. */
export const mirrorRememberMs = 500;
/** With more tables than this, that time grows in proportion. */
export const mirrorMarksPerSave = 100;
/** Tables of a mirror whose last write the cluster remembers. The restore of a further one passes unseen. */
export const mirrorMarksMax = 10_000;
/** After this time without a write to a table, a mirror checks that the target still has the last one. */
export const mirrorIdleMs = 1_000;
/** A write of a mirror waits this long for the acceptance of its gap. Then the stage stops, and tries again. */
export const mirrorGapWaitMs = 500;
/** Old partitions of a table whose kept rows a mirror remembers. It joins older ones, or else any row may be of an old partition. */
export const mirrorKeptPartitionsMax = 500;
/** The first pause and the longest one before a mirror tries a table again that waits. */
export const mirrorRetryFirstMs = 1_000;
export const mirrorRetryMsMax = 30_000;
/** Dropped columns that one entry of `exclude_columns` remembers. The entry forgets the oldest. */
export const goneExclusionsMax = 100;
/** Partitions and child tables that an excluded column remembers, also after they have left its table. It forgets the oldest. */
export const heldPartsMax = 2_000;
/** Copies that the status names because their source no longer sends them. It forgets the oldest. */
export const unfollowedTablesMax = 20;
/** Columns that are compared between a new table and the table of an excluded column. Later columns do not count. */
export const siblingNamesMax = 32;
/** The size that a chunk of a copy aims at, and the size at which it is cut. One row can be larger. */
export const chunkBytes = 3 * 1024 * 1024;
export const chunkBytesMax = 6 * 1024 * 1024;
/** The neighbouring chunks of one step, at their full size. With more connections, each chunk is smaller. */
export const stepChunksMax = 4;
/** Rows of a table's first chunk, and of any chunk. More go into the next. */
export const chunkFirstRows = 1_000;
export const chunkRowsMax = 50_000;
/** Tables that are copied together, and their rows by the server's estimate. Further tables wait for the next group. */
export const copyGroupTables = 100;
export const copyGroupRows = 20_000;
/** Pause after a chunk has failed. Changes flow meanwhile. */
export const chunkRetryMs = 500;
/** Time for a chunk or a look at the catalog. Then the source reconnects. */
export const copyStepTimeoutMs = 120_000;
/** Time for the cluster to store what an ending read has sent. Without that, a failover costs a copy. */
export const deliveredSaveMs = 2_000;
/** Pause between two reports of a mirror's source for the status. */
export const copyReportMs = 2_000;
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
/** The time that a page of digests aims at, and its most rows. More go into the next page. */
export const digestPageMs = 1_000;
export const digestPageRowsMax = 250_000;
/** After this time for a page, `verify` asks for smaller ones. Below these rows, it reads the whole table instead. */
export const digestTimeoutMs = 10_000;
export const digestPageRowsMin = 1_000;
/** Keys and digests that wait for their match. With more, `verify` starts again in these rounds, and then reads the whole table. */
export const digestUnmatchedCharsMax = 6_000_000;
export const digestRounds = 16;
/** Rows that differ and have no verdict yet. With this many, `verify` judges them before it reads on. */
export const verifySuspectsMax = 10_000;
/** Keys of one query for such rows. */
export const verifyLookUpKeys = 1_000;
/** A row that differs and has changed between this many looks is busy. */
export const verifyChangesMax = 3;
/** Wrong rows of a table that are repaired by their keys. With more, the table is copied again. */
export const verifyRepairKeysMax = 1_000;
/** The first pause and the longest one between two questions whether the pipeline has caught up. */
export const verifyPollFirstMs = 10;
export const verifyPollMs = 200;
/** `verify` fails if what it waits for does not move for this long. */
export const verifyStallMs = 60_000;
/** Pause between two reports of the progress of `verify`. */
export const verifyProgressMs = 1_000;
/** Rows that one response names. */
export const verifyResponseRows = 200;
/** Busy rows of a table that a proof of `cutover` lists. With more, the switch verifies the whole table. */
export const cutoverBusyKeysMax = 10_000;
/** Names that a message of `cutover` or `delete` lists. It counts the others. */
export const listedNamesMax = 20;
/** After a gap, positions go on this many commits later. A target can be ahead of the cursor, but not by this much. */
export const mirrorGapCommits = 2 ** 38;
/** The starts of copies that a mirror remembers. If an older one comes again, its table is copied again. */
export const mirrorCheckedCopiesMax = 10_000;
