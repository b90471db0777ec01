/**
 * The limits of `lib/formats/`. Each name contains the unit, and each comment says what happens at
 * the limit.
 */

/** Bytes of a line or a CSV row. A longer one becomes an unreadable record with its first bytes. */
export const lineBytesMax = 8 * 1024 * 1024;
/** Lines of a CSV row. If a quote is still open then, the first line is unreadable. */
export const csvRowLinesMax = 1_000;
/** Characters of a name in a CSV header, which each record repeats. A longer one is unreadable. */
export const csvNameCharsMax = 1_024;
/** Bytes of a file or an object that are split into records at a time. */
export const readChunkBytes = 64 * 1024;
/** Rows, and bytes of their payloads, that are passed on together. More go into the next batch. */
export const outputRows = 2_000;
export const outputBytes = 512 * 1024;
