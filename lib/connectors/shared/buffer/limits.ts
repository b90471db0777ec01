/** The limits of both durable buffers. Each comment says what happens at the limit. */

/** Records in one message of a durable buffer, and their bytes. A larger record goes alone. */
export const bufferMessageRecords = 1_000;
export const bufferMessageBytes = 1024 * 1024;
/** Time between deletions of settled records from a buffer. */
export const bufferTrimMs = 250;
/** A buffer drops a repeat within this time and number of records. A later one reaches the sinks. */
export const bufferRepeatMs = 60_000;
export const bufferRepeatKeys = 100_000;
