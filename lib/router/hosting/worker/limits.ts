/** The limits of `lib/router/hosting/worker/`. Each comment says what happens at the limit. */

/** Bytes of a row that a connector finds for a lookup. With a larger row, the record fails. */
export const lookupRowBytesMax = 64 * 1024;
/** A larger batch moves to another thread without a copy. A smaller one can share its buffer. */
export const movedBytesMin = 16 * 1024;
