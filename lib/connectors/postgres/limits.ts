/** The limits of the connector `postgres`. Each comment says what happens at the limit. */

/** Connections that read or write a large table at once, unless the stage has `connections`. Further work waits. */
export const postgresConnections = 4;
/** Rows of a table from which a mirror uses COPY. A sink also needs `postgresSinkCopyBytesMin`. Fewer are inserted. */
export const postgresCopyRowsMin = 200;
/** The data of COPY is sent in pieces of this size, so the server works while the next is encoded. */
export const postgresCopyPieceBytes = 256 * 1024;
/** Batches that are inserted after a COPY has failed, as for an existing row. Then COPY is tried again. */
export const postgresCopyPauseBatches = 32;
/** Time for PostgreSQL to describe tables, or to create or drop a slot. Then the step fails. */
export const postgresSetupTimeoutMs = 20_000;
/** Bytes of parameters whose memory a sink keeps for its next batch. More are freed. */
export const postgresKeptBytesMax = 2 * 1024 * 1024;
/** Rows, or bytes, of a batch from which a sink uses COPY. For less, the further round trips cost too much. */
export const postgresSinkCopyRowsMin = 2_500;
export const postgresSinkCopyBytesMin = 1280 * 1024;
/** Bytes of a name in PostgreSQL. The column of a longer field gets a shorter name. */
export const postgresNameBytesMax = 63;
/** Time between status messages to a slot. A cursor without records moves at most this often. */
export const postgresStatusMs = 1_000;
/** Silence of the server on a replication connection. Then the source reconnects. */
export const postgresSilenceMs = 30_000;
/** Pause between two looks for a shutdown of a server, and the time after one is found. Then all connections to it close. */
export const postgresShutdownLookMs = 5_000;
export const postgresLeaveMs = 3_000;
/** Time for one statement that prepares a source. Then the server cancels it, and it is tried again. */
export const postgresStatementTimeoutMs = 15_000;
/** Time for which a stage waits for the lock of a table or a row. Then it tries again later. */
export const postgresLockTimeoutMs = 2_000;
/** The share of time that the checks of a source's tables may take. With slower checks, the pause is longer. */
export const postgresTablesCheckShare = 0.2;
/** Changes or rows that are received and not yet read. With more, the source stops reading its socket. */
export const postgresReadAheadBytes = 384 * 1024;
/** Characters of the default of a new column that a notice has. With more, the table is copied again. */
export const postgresFillCharsMax = 1_000;
/** Partitions of a table that its notice lists. With more, a dropped partition costs a copy of the table. */
export const postgresListedPartitionsMax = 1_500;
/** Pause between two looks at the transactions that a copy waits for. */
export const postgresWriterPollMs = 20;
/** A busy source pauses after a read below this size, so that packets collect in the kernel. */
export const postgresSmallReadBytes = 32 * 1024;
export const postgresReadPauseMs = 10;
/** Time for which a run with `replace` may be silent, and the pause between its signs of life. Then the server frees its lock, and the run fails. */
export const draftLockIdleMs = 60_000;
export const draftLockBeatMs = 2_000;
/** Stored bytes of a range of a table, and the ranges that are requested ahead for each connection. */
export const postgresRangeBytes = 1024 * 1024;
export const postgresRangesAhead = 6;
