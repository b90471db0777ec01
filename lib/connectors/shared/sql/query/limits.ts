/** The limits of a query source. Each comment says what happens at the limit. */

/** The overlap of a time, and of any other cursor column. A row that commits later than that can be missed. */
export const queryOverlapMs = 5 * 60_000;
export const queryOverlapRows = 1_000;
/** Rows and payload bytes that a source yields at a time. More go into its next event. */
export const queryEventRows = 2_500;
export const queryEventBytes = 1024 * 1024;
/** Spans in which a cursor describes a run of rows. With more rows, each span has several. */
export const querySpansMax = 4_096;
/** Bytes of a value in the cursor column. A longer value stops the source. */
export const queryCursorValueBytesMax = 1_024;
