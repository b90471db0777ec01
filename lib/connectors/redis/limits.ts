/** The limits of the connector `redis`. Each comment says what happens at the limit. */

/** Entries, expected bytes and waiting time of one read from Redis. More follow in the next one. */
export const redisReadEntries = 500;
export const redisReadBytes = 1024 * 1024;
export const redisBlockMs = 1_000;
/** Fields of an entry that a sink adds to Redis. A record with more becomes a dead letter. */
export const redisEntryFieldsMax = 1_000;
/** Idempotency keys that a sink keeps in Redis. The oldest are removed first. */
export const redisRememberedKeys = 200_000;
