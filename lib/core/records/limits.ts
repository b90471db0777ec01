/**
 * The limits of the reader and the writer of JSON. The bundles of the sandbox contain this file, so it has nothing
 * else. Each comment says what happens at the limit.
 */

/** Levels of the JSON that a function returns. With more, the record fails. */
export const jsonDepthMax = 2_000;
/** The layout of a larger object is not kept. */
export const layoutDocumentBytesMax = 16 * 1024;
/** A buffer for output that has grown beyond this size is freed after its use. */
export const spareOutputBytesMax = 2 * 1024 * 1024;
