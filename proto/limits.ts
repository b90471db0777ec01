/**
 * The limits of `proto/`. Each name contains the unit, and each comment says what happens at the
 * limit. If users can set a limit, this is the default of the option.
 */

/** Longest pause that a peer may request. A longer one is shortened to this. */
export const retryDelayMsMax = 60_000;

/** Records in one view. More are refused, as empty records cost more in memory than on the wire. */
export const viewRecordsMax = 1_000_000;

/** Buffer for rewritten records that is kept between batches. A larger one is released. */
export const rewrittenBytesKept = 2 * 1024 * 1024;
