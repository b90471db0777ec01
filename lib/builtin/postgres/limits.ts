/** The limits of the connector `postgres`. Each comment says what happens at the limit. */

/** Connections that read or write a large table at once, unless the stage has `connections`. Further work waits. */
export const postgresConnections = 4;
/** Rows of a table from which a mirror uses COPY. A sink also needs `postgresSinkCopyBytesMin`. Fewer are inserted. */
export const postgresCopyRowsMin = 200;
/** The data of COPY is sent in pieces of this size, so the server works while the next is encoded. */
export const postgresCopyPieceBytes = 256 * 1024;
/** Records that a sink reads at a time for COPY. The server stores them while the sink reads the next ones. */
export const postgresCopySliceRows = 1_000;
/** Batches that are inserted after a COPY has failed, as for an existing row. Then COPY is tried again. */
export const postgresCopyPauseBatches = 32;
/** Notices that share a transaction of a mirror. Each takes a few of the server's locks. More go into the next. */
export const postgresSharedNoticesMax = 300;
/** Size of a table at a mirror's target up to which the start and the end of its copy share a transaction. */
export const postgresSmallTableBytes = 1024 * 1024;
/** Time for a host to accept a connection, unless the URL has `connect_timeout`. Then it counts as unavailable. */
export const postgresConnectTimeoutMs = 5_000;
/** Silence after which TCP probes the server, unless the URL has `keepalives_idle`. */
export const postgresKeepAliveMs = 60_000;
/** Bytes of the server's first message. A longer one is not from PostgreSQL. */
export const postgresGreetingBytesMax = 30_000;
/** Time for PostgreSQL to describe tables, or to create or drop a slot. Then the step fails. */
export const postgresSetupTimeoutMs = 20_000;
/**
 * After this many rows without a conflict, a sink omits ON CONFLICT DO NOTHING for batches of at least
 * this size. If such a batch fails, it is written again with the clause, and the first number doubles.
 */
export const postgresNewRowsMin = 20_000;
export const postgresPlainInsertRowsMin = 100;
/** Bytes of parameters whose memory a sink keeps for its next batch. More are freed. */
export const postgresKeptBytesMax = 2 * 1024 * 1024;
/** Records and bytes of a batch for the sink. Each batch waits for the server's disk. More go into the next batch. */
export const postgresBatchRecords = 50_000;
export const postgresBatchBytes = 8 * 1024 * 1024;
/** The same if blocks come. Their lines are about half as large, and several connections share them. */
export const postgresBlockBatchBytes = 12 * 1024 * 1024;
/** Bytes of lines for each connection of a sink. Fewer lines use fewer connections. */
export const postgresPartBytesMin = 512 * 1024;
/** Time for which one of several connections waits for a lock, which another of them may have. Then one connection writes the next steps. */
export const postgresPartLockTimeoutMs = 250;
export const postgresAloneSteps = 4;
/** Rows, or bytes, of a batch from which a sink uses COPY. For less, the further round trips cost too much. */
export const postgresSinkCopyRowsMin = 2_500;
export const postgresSinkCopyBytesMin = 1280 * 1024;
/** Bytes of the values of a row in a page. If a row could need more, `create` chooses smaller types. */
export const postgresRowBytesMax = 8_000;
/** Bytes of a name in PostgreSQL. The column of a longer field gets a shorter name. */
export const postgresNameBytesMax = 63;
/** Time between status messages to a slot. A cursor without records moves at most this often. */
export const postgresStatusMs = 1_000;
/** Silence of a source, unless the URL has `wal_sender_timeout`. Then the server frees the slot for another router. */
export const postgresSenderTimeoutMs = 6_000;
/** Time for which a starting source waits until its slot is free, and the pause between two looks. Then it tries again later. */
export const postgresSlotWaitMs = 3_000;
export const postgresSlotLookMs = 200;
/** Silence of the server on a replication connection. Then the source reconnects. */
export const postgresSilenceMs = 30_000;
/** Pause between two looks for a shutdown of a server, and the time after one is found. Then all connections to it close. */
export const postgresShutdownLookMs = 5_000;
export const postgresLeaveMs = 3_000;
/** Time for one statement that prepares a source. Then the server cancels it, and it is tried again. */
export const postgresStatementTimeoutMs = 15_000;
/** Time for which `apply` looks for rows that break checks. Then it warns of each check that it has not cleared. */
export const postgresCheckSearchMs = 2_000;
/** Time for which a stage waits for the lock of a table or a row. Then it tries again later. */
export const postgresLockTimeoutMs = 2_000;
/** Time after a warning of text that is not UTF-8. Until then, more such text gets no warning. */
export const postgresTextWarningMs = 600_000;
/** Pause between two checks of a source's tables. A new table misses the changes of this time. */
export const postgresTablesCheckMs = 5_000;
/** The share of time that these checks may take. With slower checks, the pause is longer. */
export const postgresTablesCheckShare = 0.2;
/** The stored list of a publication's tables, which must fit a checkpoint. A longer one is not stored, with a warning. */
export const postgresNoteCharsMax = 300_000;
/** Pause between two looks of `apply` for the slot of a new source. */
export const postgresKeptLookMs = 50;
/** Warnings about the tables of a source. More are only counted. */
export const postgresWarningsMax = 20;
/** Changes or rows that are received and not yet read. With more, the source stops reading its socket. */
export const postgresReadAheadBytes = 384 * 1024;
/** Records and payload bytes that a source yields at a time. More go into its next event. */
export const postgresEventRecords = 2_500;
export const postgresEventBytes = 1024 * 1024;
/** The source of a mirror waits this long for the rest of a transaction. Then it yields the changes that it has. */
export const postgresCommitWaitMs = 10;
/** Pause between two looks at the catalog. A new column or table is noticed within this time. */
export const postgresCatalogCheckMs = 2_000;
/** Characters of the default of a new column that a notice has. With more, the table is copied again. */
export const postgresFillCharsMax = 1_000;
/** Partitions of a table that its notice lists. With more, a dropped partition costs a copy of the table. */
export const postgresListedPartitionsMax = 1_500;
/** Tables and partitions whose columns fit into a cursor. With more, each migration costs a copy of its table. */
export const postgresDetailedTablesMax = 5_000;
/** Time for which a chunk waits for a lock, and the changes with it. Then it is tried again. */
export const postgresChunkLockTimeoutMs = 100;
/** Bytes of a row of a chunk. After a larger one, the next chunk is read as records on one connection, which needs less memory. */
export const postgresLineBytesMax = 256 * 1024;
/** Bytes of lines for which a mirror uses one more connection to its target. */
export const postgresMirrorPartBytesMin = 256 * 1024;
/** Pause after a server has refused a further connection of a mirror. Then the mirror asks again. */
export const postgresRedialMs = 60_000;
/** Pause between two looks at the transactions that a copy waits for. */
export const postgresWriterPollMs = 20;
/** With this many changes in about this time, a source is busy. Below it, no change waits. */
export const postgresBusyChanges = 250;
export const postgresBusyWindowMs = 100;
/** Time for which a busy source collects changes. Then it yields them. */
export const postgresGatherMs = 25;
/** A busy source pauses after a read below this size, so that packets collect in the kernel. */
export const postgresSmallReadBytes = 32 * 1024;
export const postgresReadPauseMs = 10;
/** With this many changes in `postgresBusyWindowMs`, the pause is a short sleep of the whole thread. */
export const postgresFloodChanges = 800;
export const postgresThreadSleepMs = 2;
/** Pause between two looks at a query. A standby's replay may be late by this time more than it allows. Then a held query ends. */
export const postgresQueryLookMs = 2_000;
/** Silence of a query. Then the source reconnects, unless the server confirms that the query runs. */
export const postgresQuerySilenceMs = 30_000;
/** Time for which a run with `replace` may be silent, and the pause between its signs of life. Then the server frees its lock, and the run fails. */
export const draftLockIdleMs = 60_000;
export const draftLockBeatMs = 2_000;
/** In a cluster, the server ends a sink's transaction after this idle time. The next owner of a paused router's records waits no longer. */
export const postgresSharedIdleMs = 5_000;
/** Size of a table from which a snapshot sends it as blocks. Smaller tables share events of records. */
export const postgresBlockTableBytes = 128 * 1024;
/** Size of the large tables of a snapshot from which it uses further connections. For less, a login costs too much. */
export const postgresSharedSnapshotBytes = 8 * 1024 * 1024;
/** Stored bytes of a range of a table, and the ranges that are requested ahead for each connection. */
export const postgresRangeBytes = 1024 * 1024;
export const postgresRangesAhead = 6;
/** Bytes of ranges that a connection has received before their turn. With more, it stops reading its socket. */
export const postgresRangeAheadBytes = 2 * 1024 * 1024;
/** Pause of such a connection after a small read of its socket. */
export const postgresRangePauseMs = 2;
/** Connections that a snapshot or a mirror leaves free below each limit of the server. It opens fewer of its own. */
export const postgresSpareConnections = 3;
/** Time for which the sink of a snapshot may take nothing. Then the further connections close for a while. */
export const postgresSinkStallMs = 3_000;
/** The messages of a slot that are decoded to count its unread changes, and the time for that. */
export const postgresPeekMessages = 10_000;
export const postgresPeekTimeoutMs = 4_000;

/** Keys of one query for the values that updates have omitted. More go into the next. */
export const postgresOmittedKeysMax = 1_000;
/** The same without `existing_rows`, when each key has a statement of its own in a union. */
export const postgresOmittedUnionMax = 100;
/** Changes wait this long for such values. With `existing_rows`, they then pass, and their rows are copied later. */
export const postgresOmittedWaitMs = 10_000;
/** The connection for such values closes after this time without a query. */
export const postgresOmittedIdleMs = 30_000;
/** Bytes of an array that the sink checks in a block. With a larger one, the block goes as records. */
export const postgresArrayCellBytesMax = 256 * 1024;
