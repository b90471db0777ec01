/** The limits of `mysql`. Each comment says what happens at the limit. */

/** A cursor without records moves at most this often. */
export const mysqlProgressMs = 1_000;
/** Bytes of the rows of XA transactions that wait for their commit. A transaction that does not fit is a gap. */
export const mysqlHeldBytesMax = 32 * 1024 * 1024;
/** Time for the server to describe or check tables. Then the step fails. */
export const mysqlSetupTimeoutMs = 20_000;
/** Pause between the end of the copies of stale tables and the next ones. */
export const mysqlCascadePauseMs = 2_000;
/** Rows of a table without a key. A larger one is left out. */
export const mysqlKeylessRowsMax = 50_000;
/** Rows of such tables that are copied in a second, on average. With more, the pause between their copies grows. */
export const mysqlKeylessRowsPerSecond = 5_000;
/** Characters of the default of a new column. With more, the table is copied again. */
export const mysqlFillCharsMax = 200;
/** Characters of a statement, and of a script if `max_allowed_packet` allows it. Further rows go into the next one. */
export const mysqlStatementChars = 256 * 1024;
export const mysqlScriptChars = 8 * mysqlStatementChars;
/** Characters that all text columns of a new key share. A longer value becomes a dead letter. */
export const mysqlKeyChars = 768;
/** Time for which the sink waits for the lock of a table or a row. Then it tries again later. */
export const mysqlLockTimeoutMs = 2_000;
