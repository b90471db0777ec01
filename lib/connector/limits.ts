/**
 * The limits of `lib/connector/`. Each name contains the unit, and each comment says what happens
 * at the limit. If users can set a limit, this is the default of the option.
 */

/** Upper bound for the records that a connector processes at the same time. */
export const recordsAtOnceMax = 10_000;

/**
 * The share of a stage's timeout that a write to Kafka or PostgreSQL may take. Then the server counts
 * as unavailable. If the stage timed out first, the router could blame the records.
 */
export const sessionTimeoutShare = 0.8;
/** Time for PostgreSQL to accept a connection. Then it counts as unavailable. */
export const postgresConnectTimeoutMs = 5_000;
/** Time for PostgreSQL to describe tables, or to create or drop a slot. Then the step fails. */
export const postgresSetupTimeoutMs = 20_000;

/** Processes of one function, if the machine has that many cores. Further lanes share them. */
export const functionProcessesMax = 8;
/** Time for a function's module to load. After it, the code is refused. */
export const functionLoadTimeoutMs = 5_000;
/** Time between two checks of a function's time and memory. */
export const functionWatchMs = 20;
/** A function's process that has not answered this long after its timeout is killed. */
export const functionSilenceMsMax = 30_000;
/** Time and output of one call of a function. The remaining records go into the next call. */
export const functionBatchMsMax = 1_000;
export const functionBatchBytesMax = 4 * 1024 * 1024;
/** The same time for a call whose records run one by one after a crash. */
export const functionSearchMsMax = 3_000;
/** Output of a function for one record. With more, the record fails. */
export const functionResultBytesMax = 60 * 1024 * 1024;
/** What a function can print to the log. Further lines are dropped, and longer ones are cut. */
export const functionLinesPerSecondMax = 100;
export const functionLineCharsMax = 2_000;
