/**
 * The limits inside a function's process. The bundles contain this file, so it has nothing else. Each comment
 * says what happens at the limit.
 */

/** Time for a function's module to load. After it, the code is refused. */
export const functionLoadTimeoutMs = 5_000;
/** Time between two checks of a function's time and memory. */
export const functionWatchMs = 20;
/** Time and output of one call of a function. The remaining records go into the next call. */
export const functionBatchMsMax = 1_000;
export const functionBatchBytesMax = 4 * 1024 * 1024;
/** Output of a function for one record. With more, the record fails. */
export const functionResultBytesMax = 60 * 1024 * 1024;
/** Results that wait for an earlier record. With more, no further record starts, and those of other batches run again. */
export const functionKeptBytesMax = 8 * 1024 * 1024;
/** The cursor of a source's page, as JSON. With more, the poll fails. */
export const functionCursorBytesMax = 64 * 1024;
/** The part of a server's answer that explains an outage. The rest is cut. */
export const serverReasonCharsMax = 500;
