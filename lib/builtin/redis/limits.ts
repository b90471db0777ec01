/** The limits of the connector `redis`. Each comment says what happens at the limit. */

/** Time without an answer from Redis after which the connection is replaced. */
export const redisSilenceMs = 10_000;
/** Entries, expected bytes and waiting time of one read from Redis. More follow in the next one. */
export const redisReadEntries = 500;
export const redisReadBytes = 1024 * 1024;
export const redisBlockMs = 1_000;
/** A source does not collect if its stream is trimmed to fewer entries. They could be gone before the next read. */
export const redisCollectEntriesMin = 5_000;
/** The same for a stream that was never trimmed. A new stream can have a small cap that it has not reached yet. */
export const redisCollectNewEntriesMin = 1_000;
/** The same if the stream keeps less than what arrives during this many of the longest rests. */
export const redisCollectRestsMin = 2;
/** Nodes of a Redis Cluster that one command tries, and the pause after the second. Then it fails. */
export const redisHopsMax = 16;
export const redisHopPauseMs = 50;
/** Age of a Sentinel's answer. Then the next command asks again, or after the pause if none has answered. */
export const redisSentinelAgeMs = 1_000;
export const redisSentinelPauseMs = 10_000;
/** Time for the replicas of Redis to confirm a batch. Then its records wait. */
export const redisReplicaMs = 1_000;
/** Fields of an entry that a sink adds to Redis. A record with more becomes a dead letter. */
export const redisEntryFieldsMax = 1_000;
/** A batch above this size and above half of Redis's memory is halved if Redis is out of memory. */
export const redisLargeBatchBytes = 256 * 1024;
/** Idempotency keys that a sink keeps in Redis. The oldest are removed first. */
export const redisRememberedKeys = 200_000;
/** Estimated memory of one such key. If all need more than half of Redis's memory, `apply` warns. */
export const redisKeyBytes = 160;
/** Time for a reset to count the entries after its time. Then it warns, and goes on without the count. */
export const redisCountMs = 5_000;
