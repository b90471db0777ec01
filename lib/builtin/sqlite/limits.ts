/** The limits of the connector `sqlite`. Each comment says what happens at the limit. */

/** Time for which a SQLite file may be locked, and the pause between two attempts. Then records wait. */
export const sqliteLockWaitMs = 2_000;
export const sqliteLockPollMs = 5;
/** Values of one INSERT into SQLite. More go into the next statement, as a larger one is slower. */
export const sqliteStatementValues = 120;
/** Arguments of an SQL function. More go into nested calls. */
export const sqliteArgumentsMax = 100;
/** Prepared statements of a SQLite connection. With more, all are prepared again. */
export const sqliteStatementsMax = 200;
/** The page of a new SQLite file. Larger pages need fewer system calls, but a small commit writes more. */
export const sqlitePageBytes = 16 * 1024;
/** Records and bytes of a batch for `sqlite`, which flushes the disk for each. More go into the next batch. */
export const sqliteBatchRecords = 10_000;
export const sqliteBatchBytes = 4 * 1024 * 1024;
/** Time for which a lookup in SQLite runs queries in a row. Then the other stages of its Worker get a turn. */
export const sqliteLookupSliceMs = 20;
/** The young generation of a query's thread. With more garbage, it is collected. */
export const sqliteThreadYoungMib = 3;
