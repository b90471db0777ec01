/**
 * The limits of the reader and the writer of JSON. The bundles of the sandbox contain this file, so it has nothing
 * else. Each comment says what happens at the limit.
 */

/** Levels of the JSON that a function returns. With more, the record fails. */
export const jsonDepthMax = 2_000;
/** Places that are compared to find where a copied number comes from. With more, that is unknown. */
export const comparedHoldersMax = 64;
/** A document whose members are kept for copying. Those of a larger one are encoded again. */
export const keptDocumentBytesMax = 64 * 1024;
/** After this many objects in a row without the expected layout, the layout of the last one is expected. */
export const layoutMissesMax = 64;
/** The layout of a larger object is not kept. */
export const layoutDocumentBytesMax = 16 * 1024;
/** A text that is cut from a document keeps the document in memory. So a longer one is parsed whole. */
export const slicedDocumentCharsMax = 2_048;
/** A buffer for output that has grown beyond this size is freed after its use. */
export const spareOutputBytesMax = 2 * 1024 * 1024;
/** A watch for copies looks for a change at this many reads of a payload, and at further reads up to `watchedBytesMax`. */
export const watchedReadsMin = 16;
/** The sum of the payloads of those further reads. After it, a stage fails at a deep copy of a changed record. */
export const watchedBytesMax = 1024 * 1024;
/** The buffer that the marked payloads of such watches share. A larger payload gets its own. */
export const markedBufferBytes = 8 * 1024;
