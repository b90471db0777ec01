/** The limits of the connector `jetstream`. Each comment says what happens at the limit. */

/** Records in one message of a durable buffer, and their bytes. A larger record goes alone. */
export const bufferMessageRecords = 1_000;
export const bufferMessageBytes = 1024 * 1024;
/** Bytes in the stream of a buffer. Then sources wait. */
export const bufferStreamBytes = 1024 * 1024 * 1024;
/** The room for a message and its subject. With less, the stream can refuse a write, so its reader ends a linger. */
export const bufferFullBytes = bufferMessageBytes + 1024;
/** Partitions of a buffer. More are refused. */
export const bufferPartitionsMax = 64;
/** Time between deletions of settled records from a buffer. */
export const bufferTrimMs = 250;
/** A read that was held back this long looks for a purge of its partition. */
export const bufferHeldMs = 500;
/** A buffer drops a repeat within this time and number of records. A later one reaches the sinks. */
export const bufferRepeatMs = 60_000;
export const bufferRepeatKeys = 100_000;
/** A buffer does not look for repeats of records with a longer idempotency key. */
export const bufferRepeatKeyBytesMax = 512;
