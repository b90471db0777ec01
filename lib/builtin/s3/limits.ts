/** The limits of `s3`. Each name contains the unit, and each comment says what happens at the limit. */

/** Bytes of an object that are fetched at a time. */
export const objectRangeBytes = 4 * 1024 * 1024;
/** Further objects whose first range is fetched during a read, and the bytes of these ranges. The rest waits. */
export const objectsAheadMax = 8;
export const objectsAheadBytesMax = 16 * 1024 * 1024;
/** Bounds for the parts of an upload. S3 refuses a smaller part, and a sink holds a part in memory. */
export const uploadPartBytesMin = 5 * 1024 * 1024;
export const uploadPartBytesMax = 64 * 1024 * 1024;
/** S3 allows no more parts in an upload, and no more keys in a delete. Parts get larger, and deletes are split. */
export const uploadPartsMax = 10_000;
export const removedKeysMax = 1_000;
/** Objects of one batch that are uploaded at the same time. Its other partitions wait. */
export const uploadsAtOnce = 8;
/** Time to abort an upload that has failed. Then the next upload of its key aborts it. */
export const uploadAbortMs = 2_000;
/** Unread objects that are kept from a listing. The next listing finds the newer ones. */
export const objectsListedMax = 10_000;
/** Objects that the cursor of an `s3` source names. Above the maximum, the oldest go into spans. */
export const objectsRemembered = 2_000;
export const objectsRememberedMax = 2_500;
/** Server errors in a row for one object, while listings work. Then the object is skipped. */
export const objectFailuresMax = 3;
/** Unreadable objects that an `s3` source skips and tries again. At the next one it waits. */
export const objectsSkippedMax = 1_000;
/** Bytes of an object that a merge reads. A larger object fails the merge. */
export const mergedObjectBytesMax = 256 * 1024 * 1024;
/** The default size of the parts of a merged object. */
export const mergePartBytes = 8 * 1024 * 1024;
/** Bytes of a prefix with the values of a record, so that a key has at most 1,024. A longer prefix makes a dead letter. */
export const prefixBytesMax = 940;
/** Time for a reset to a time to list the objects. Then the reset fails. */
export const resetListingMs = 12_000;
/** Skipped subfolders that a warning names. It counts the objects of all. */
export const subfoldersNamedMax = 5;
