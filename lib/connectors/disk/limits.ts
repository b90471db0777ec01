/** The limits of the buffer `disk`. Each comment says what happens at the limit. */

/** The size of a page in a new file. */
export const diskPageBytes = 32 * 1024;
/** A file keeps this many unused bytes. It shrinks when it has had more for this time. */
export const diskSlackBytes = 1024 * 1024;
export const diskShrinkAfterMs = 2_000;
