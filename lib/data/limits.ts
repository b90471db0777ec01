/**
 * The limits of `lib/data/`. Each name contains the unit, and each comment says what happens at the
 * limit.
 */

/** Released batches whose memory is kept for the next ones, and the bytes of each. More is freed. */
export const spareBatchesMax = 4;
export const spareBatchBytesMax = 4 * 1024 * 1024;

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
