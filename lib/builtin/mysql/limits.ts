/** The limits of `mysql`. Each comment says what happens at the limit. */

/** Time for the server to accept a login, unless the URL has `connect_timeout`. Then it counts as unavailable. */
export const mysqlConnectTimeoutMs = 5_000;
/** Pause between two heartbeats of an idle server, and its silence after which a source reconnects. */
export const mysqlHeartbeatMs = 200;
export const mysqlSilenceMs = 30_000;
/** A cursor without records moves at most this often. */
export const mysqlProgressMs = 1_000;
/** Bytes of the binlog that are received and not yet read. With more, the source stops reading its socket. */
export const mysqlReadAheadBytes = 512 * 1024;
/** Records and payload bytes that a source yields at a time. More go into its next event. */
export const mysqlEventRecords = 2_500;
export const mysqlEventBytes = 1024 * 1024;
/** Bytes of the rows of XA transactions that wait for their commit. A transaction that does not fit is a gap. */
export const mysqlHeldBytesMax = 32 * 1024 * 1024;
/** Descriptions of tables that the decoder keeps. With more, it forgets all. */
export const mysqlTableMapsMax = 10_000;
/** Columns of MariaDB whose types a source remembers. With more, it forgets the oldest. */
export const mysqlDeclaredTypesMax = 4_096;
/** Levels of a JSON value. The server allows 100, so a deeper one is damaged. */
export const mysqlJsonDepthMax = 200;
/** `apply` warns if the server keeps its binlog for fewer hours. */
export const mysqlRetentionHoursMin = 24;
/** Pause between two looks of `apply` for the start of a new source. */
export const mysqlKeptLookMs = 50;
/** Silence after which TCP probes the server. */
export const mysqlKeepAliveMs = 60_000;
/** Time for the server to describe or check tables. Then the step fails. */
export const mysqlSetupTimeoutMs = 20_000;
/** Pause between two looks of a mirror's source at the catalog. A statement in the binlog causes a look at once. */
export const mysqlCatalogCheckMs = 5_000;
/** The share of time that these looks may take. With slower ones, the pause is longer. */
export const mysqlCatalogCheckShare = 0.1;
/** Pause between the end of the copies of stale tables and the next ones. */
export const mysqlCascadePauseMs = 2_000;
/** Ways on which one change reaches other tables. The tables at further ones are copied again. */
export const mysqlCascadePathsMax = 1_000;
/** Rows of a table without a key. A larger one is left out. */
export const mysqlKeylessRowsMax = 50_000;
/** Rows of such tables that are copied in a second, on average. With more, the pause between their copies grows. */
export const mysqlKeylessRowsPerSecond = 5_000;
/** Pause between two looks for requests of `recopy`. */
export const mysqlRequestPollMs = 500;
/** Characters of the keys of one request. With more, the table is copied again. */
export const mysqlRequestCharsMax = 100_000;
/** Characters of the default of a new column. With more, the table is copied again. */
export const mysqlFillCharsMax = 200;
/** Time for which a chunk waits for a lock, and the changes with it. Then it is tried again. */
export const mysqlChunkLockSeconds = 1;
/** Time of one wait for a commit that queries do not see yet, and the pause between two looks in MariaDB. Then the status says so. */
export const mysqlCommitWaitSeconds = 1;
export const mysqlSnapshotPollMs = 5;
/** Counters of writes that `verify` keeps. Rows that share one can count as busy. */
export const mysqlWriteCounters = 2 ** 20;
/** Records and bytes of a batch for the sink. More go into the next batch. */
export const mysqlBatchRecords = 10_000;
export const mysqlBatchBytes = 4 * 1024 * 1024;
/** Characters of a statement, and of a script if `max_allowed_packet` allows it. Further rows go into the next one. */
export const mysqlStatementChars = 256 * 1024;
export const mysqlScriptChars = 8 * mysqlStatementChars;
/** Characters that all text columns of a new key share. A longer value becomes a dead letter. */
export const mysqlKeyChars = 768;
/** Length of a copied `varchar`. A longer one becomes `longtext`, because a row has room for only 16,383 characters. */
export const mysqlVarcharMax = 2_000;
/** The characters of a CHAR column, by a rule of the server. */
export const mysqlCharMax = 255;
/** Time for which the sink waits for the lock of a table or a row. Then it tries again later. */
export const mysqlLockTimeoutMs = 2_000;
/** In a cluster, the server ends a sink's transaction after this idle time. */
export const mysqlSharedIdleMs = 5_000;
/** Keys in one statement of a lookup. More go into the next one. */
export const mysqlLookupKeys = 100;
/** Time for which a source reads nothing of a query. Then the server ends it, and the source resumes. */
export const mysqlQueryHeldMs = 300_000;
/** Time for which a run with `replace` may be silent, and the pause between its signs of life. Then the server frees its lock, and the run fails. */
export const mysqlDraftIdleMs = 60_000;
export const mysqlDraftBeatMs = 2_000;
/** Time that `cutover` waits for the lock of a table. Then the step fails. */
export const mysqlCutoverLockSeconds = 60;
/** Time that the connection of `cutover` may be idle, as while the target builds an index. */
export const mysqlCutoverIdleSeconds = 7 * 24 * 3600;
/** Rows that `cutover` names for each constraint that they break. */
export const mysqlBrokenRowsMax = 10;
/** Rows of a table that a snapshot sends as records. The rest goes as blocks, if the sink takes them. */
export const mysqlBlockRowsMin = 500;
/** The time for which the binlog is read to count the changes that an edit skips. */
export const mysqlUnreadMs = 2_500;
/** Length of the comment of a table. If the inventory of a copied table does not fit, the table gets none. */
export const mysqlTableCommentChars = 2_048;
