/** The limits of a query source. Each comment says what happens at the limit. */

/** Pause between two passes of a source with `cursor` and without `every`. */
export const queryEveryMs = 10_000;
/** The overlap of a time, and of any other cursor column. A row that commits later than that can be missed. */
export const queryOverlapMs = 5 * 60_000;
export const queryOverlapRows = 1_000;
/** Rows and payload bytes that a source yields at a time. More go into its next event. */
export const queryEventRows = 2_500;
export const queryEventBytes = 1024 * 1024;
/** Bytes of lines from which a snapshot yields a block. */
export const queryBlockBytes = 512 * 1024;
/** Spans in which a cursor describes a run of rows. With more rows, each span has several. */
export const querySpansMax = 4_096;
/** The same without a cursor column. Only an interrupted pass needs them, and a long load stores many cursors. */
export const queryResultSpansMax = 512;
/** Bytes of rows that wait until their span is complete. With more, the rows are sent again. */
export const queryHeldBytesMax = 32 * 1024 * 1024;
/** Bytes of a value in the cursor column. A longer value stops the source. */
export const queryCursorValueBytesMax = 1_024;
/** Time for which a pass waits for open writers, and the pause between two looks. Then the overlap grows. */
export const queryWritersWaitMs = 1_000;
export const queryWritersLookMs = 20;
/** Time for which a blocked pipeline may hold a query without `cursor`. Then the source ends it, so that vacuum can work. */
export const queryBlockedMsMax = 300_000;
/** Time for the server to check a query at `apply`. Then it counts as unavailable. */
export const queryCheckTimeoutMs = 20_000;
