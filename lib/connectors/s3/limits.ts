/** The limits of `s3`. Each name contains the unit, and each comment says what happens at the limit. */

/** Bytes of an object that are fetched at a time. */
export const objectRangeBytes = 4 * 1024 * 1024;
/** Bounds for the parts of an upload. S3 refuses a smaller part, and a sink holds a part in memory. */
export const uploadPartBytesMin = 5 * 1024 * 1024;
export const uploadPartBytesMax = 64 * 1024 * 1024;
/** Objects of one batch that are uploaded at the same time. Its other partitions wait. */
export const uploadsAtOnce = 8;
/** Server errors in a row for one object, while listings work. Then the object is skipped. */
export const objectFailuresMax = 3;
/** Unreadable objects that an `s3` source skips and tries again. At the next one it waits. */
export const objectsSkippedMax = 1_000;
/** The default size of the parts of a merged object. */
export const mergePartBytes = 8 * 1024 * 1024;
/** Bytes of a prefix with the values of a record, so that a key has at most 1,024. A longer prefix makes a dead letter. */
export const prefixBytesMax = 940;
