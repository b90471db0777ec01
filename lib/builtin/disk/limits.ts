/** The limits of the buffer `disk`. Each comment says what happens at the limit. */

const mib = 1024 * 1024;

/** The room that buffers leave on their disk: this share of it, within these bounds. Then sources wait. */
export const diskReserveShare = 1 / 4;
export const diskReserveBytesMin = 16 * mib;
export const diskReserveBytesMax = 512 * mib;
/** A buffer whose unsettled records are less than this share of the reserve may use half of the reserve. */
export const diskSmallBacklogShare = 1 / 32;
/** A write waits this long for room. Then it fails, and the ports of its source answer 503. */
export const diskRoomWaitMs = 1_000;
/** After a flush, readers that are behind get this many times its records, or its time. The next flush waits. */
export const diskReadFactor = 2;
/** A read takes no further row when it has this many records, or bytes. */
export const diskReadRecords = 2_000;
export const diskReadBytes = mib / 2;
/** A file without writes and acks looks this often for expired records. */
export const diskQuietMs = 2_000;
/** The size of a page in a new file. */
export const diskPageBytes = 32 * 1024;
/** SQLite copies its write-ahead log into the file when the log has this size. */
export const diskLogBytes = 4 * mib;
/** A file with steady writes empties that log this often. Small writes never overwrite what a large one has left at its end. */
export const diskLogAgeMs = 10_000;
/** Bytes that one step deletes or moves. Then other reads and writes have their turn. */
export const diskStepBytes = 4 * mib;
/** A file keeps this many unused bytes. It shrinks when it has had more for this time. */
export const diskSlackBytes = 1 * mib;
export const diskShrinkAfterMs = 2_000;
/** While its unsettled records are more than this share of the unused bytes, a file shrinks only on a full disk. */
export const diskShrinkBacklogShare = 1 / 16;
/** The times at which records were settled are rounded up to this share of `keep`. */
export const diskKeepStepShare = 1 / 1_000;
