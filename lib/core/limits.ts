/**
 * The limits of `lib/core/`. Each name contains the unit, and each comment says what happens at
 * the limit. If users can set a limit, this is the default of the option.
 */

/** Records of one stream that a service has not answered. The next one waits. */
export const recordsInFlightMax = 10_000;
/** Default number of records in a pulled batch. */
export const pullBatchRecords = 500;

/** First and longest pause before a source is pulled again after a failure. */
export const pullBackoffMs = 200;
export const pullBackoffMsMax = 5_000;
/** Delay before a node pulls a new assignment, so that the previous owner knows of the change. */
export const pullBeginMs = 250;
/** Time between requests for a source's watermarks, and the timeout of each. */
export const pullWatermarkMs = 5_000;
export const pullWatermarkTimeoutMs = 5_000;
/** A call that fails after this share of its timeout counts as timed out. Its target may still apply it. */
export const timedOutShare = 0.5;
/** The share of a stage's timeout that a connector's write may take. Then its server counts as unavailable. */
export const writeTimeoutShare = 0.8;
/** Bytes of records in a pulled batch, which every router accepts. A larger record goes alone. */
export const pullBatchBytes = 1024 * 1024;

/** Stages of a pipeline, and edges. More are refused. */
export const pipelineStagesMax = 1_000;
/** Stages with a histogram in the metrics, which takes 19 series. Further stages have none. */
export const stageHistogramsMax = 1_000;
export const pipelineEdgesMax = 10_000;
/** Faults of a pipeline that are listed. The rest are counted. */
export const pipelineFaultsMax = 100;
/** Characters of an id or name in a pipeline. A longer one is refused. */
export const nameCharsMax = 255;

/** Characters of an expression, and of a pattern. Longer ones are refused. */
export const expressionCharsMax = 8_192;
export const patternCharsMax = 1_024;
/** Operators, operands and calls of an expression, and their depth. More are refused. */
export const expressionNodesMax = 1_000;
export const expressionDepthMax = 50;
/** Depth of nested `exists`, `all`, `map` and similar. Deeper ones are refused. */
export const expressionLoopsMax = 2;
/** Values of a payload that expressions read as JSON. Each takes memory. With more, the record becomes a dead letter. */
export const payloadValuesMax = 1_000_000;
/** The same for the payload or the metadata in an expression with a loop, and with nested loops. */
export const loopValuesMax = 20_000;
export const nestedLoopValuesMax = 1_000;

/** Lanes of a stage. More are refused. */
export const parallelismMax = 1_024;
/** Lanes of a stage with `parallelism: auto`, and the buckets of keys that they divide. Further replicas take turns. */
export const autoLanesMax = 64;
export const laneBuckets = 1_024;
/** Lanes for each call of a slow stage that has a backlog of keys. */
export const lanesForCall = 4;
/**
 * A backlog must last this long beyond its linger, and as long as so many calls, before the status names its stage as
 * the limit. If as many rounds of full batches wait, one call is enough.
 */
export const backlogMs = 5_000;
export const backlogCalls = 4;
/** Records that wait before a stage: the default, and the upper bound of the setting. */
export const stageQueueRecords = 10_000;
export const stageQueueRecordsMax = 10_000_000;
/**
 * Limits that end a batch: the defaults, and the upper bounds of the settings. Without a linger, an idle
 * lane sends at once, and the records that arrive during its call make the next batch.
 */
export const batchRecords = 500;
export const batchRecordsMax = 100_000;
export const batchBytes = 1024 * 1024;
export const batchBytesMax = 32 * 1024 * 1024;
export const batchLingerMs = 0;
export const batchLingerMsMax = 60_000;
/** Waiting records that a batch takes by default. */
export const batchRecordsWaiting = 2_000;
/** A stage with such a `max_records` wants small batches, and gets no warning of their bytes. */
export const smallBatchRecords = 100;
/** Upper bounds for the attempts and the factor of a retry policy. */
export const retryAttemptsMax = 1_000;
export const retryMultiplierMax = 100;
/** What one tail takes from a router: the default, and the upper bounds. The rest is only counted. */
export const tailRecordsPerSecond = 100;
export const tailRecordsPerSecondMax = 1_000;
export const tailBytesPerSecondMax = 1024 * 1024;
/** A tail shows only the start of a larger record. */
export const tailRecordBytesMax = 64 * 1024;
/** Different errors that a stage remembers. The stage forgets the least recent error first. */
export const recentErrorsMax = 10;

/** Timeout of one attempt at a stage: the default, and the upper bound of the setting. */
export const attemptTimeoutMs = 30_000;
export const attemptTimeoutMsMax = 60 * 60_000;
/** Buffer for indexes of records that is kept between batches. A larger one is released. */
export const viewRecordsKept = 16_384;
/** Upper bound for the retention time of dead letters. */
export const deadLetterAgeMsMax = 10 * 365 * 24 * 60 * 60_000;

/** Unsettled records of all sources, and their bytes. Then sources must wait. */
export const bufferRecordsMax = 1_000_000;
export const bufferBytesMax = 512 * 1024 * 1024;
/** The same for one source. */
export const sourceRecordsMax = 100_000;
export const sourceBytesMax = 128 * 1024 * 1024;
/** A connector reads on while a batch up to this size waits. After a larger record, it waits for room in the flow. */
export const readAheadBytesMax = 8 * 1024 * 1024;
/** Records of one push stream in flight, including unused credit. */
export const creditWindowRecords = 20_000;
/** Time after which unused credit expires. */
export const creditTtlMs = 60_000;
/** Partitions with duplicate detection at the same time. Records of others are rejected. */
export const partitionsTrackedMax = 200_000;
/** Time between checks for expired credit, idle partitions, and replaced pipelines. */
export const housekeepingMs = 1_000;

/** Ranges of refused records that a partition stores. With one more, the last two are joined. */
export const refusedRangesMax = 256;
export const slotsAtFirst = 1_024;
/** Replicas that a stage remembers. The oldest are removed first. */
export const replicasKeptMax = 1_000;
/** Dead letters that are stored at a time, and their bytes. */
export const lettersAtOnceMax = 500;
export const letterBytesAtOnce = 4 * 1024 * 1024;
/** Time for a service instance to accept a connection. Then it counts as unavailable. */
export const serviceConnectTimeoutMs = 2_000;
/** Dead letters on a node, and their bytes. At either limit the stages wait. */
export const deadLettersMax = 625_000;
export const deadLetterBytesMax = 1280 * 1024 * 1024;
/** Default limit for the dead letters of one pipeline. */
export const pipelineLettersMax = 100_000;
/** Characters of an error message in a dead letter. The rest is cut. */
export const letterMessageCharsMax = 4_096;
/** Ids in a filter of dead letters. */
export const letterIdsMax = 1_000;

/** Longest `<pipeline>/<stage>` of a hosted stage. The ids of its checkpoints are a little longer. */
export const hostedNameCharsMax = 500;
/** Time of a function for one record. After it the record has failed. */
export const functionTimeoutMs = 5_000;
export const functionTimeoutMsMax = 600_000;
/** Memory of a function. Above it the record has failed, and the function restarts. */
export const functionMemoryMib = 256;
export const functionMemoryMibMin = 32;
export const functionMemoryMibMax = 16_384;
/** Records that a function with `hosts` has behind a slow one. With more, its free places wait. */
export const functionAheadBytesMax = 4 * 1024 * 1024;
export const functionRateMax = 100_000;

/** The least rate of a stage or a function, and the highest of a stage. */
export const ratePerSecondMin = 0.001;
export const ratePerSecondMax = 10_000_000;
/** A rate takes a second for this many seconds, because calls reach their service after uneven times. */
export const rateMargin = 1.05;
/** A stage that waits for its rate looks again after this time, because the rate can change. */
export const rateLookMsMax = 1_000;
/** The rates of which the leader keeps an account. It forgets the least recently used one. */
export const rateAccountsMax = 10_000;
/** The timeout of a reservation at the leader, and the pause after a failed one. */
export const rateAskTimeoutMs = 1_000;
export const rateAskPauseMs = 200;
/** A stage looks for the leader's answer at least this often. */
export const rateAnswerLookMs = 10;
/** A process tells the leader of calls that were this late, and of at most this many at once. */
export const rateLateMs = 10;
export const rateLateMax = 100;

/** Keys that a dedupe stage remembers for each router. Above this it forgets the oldest key, whose duplicates then pass. */
export const dedupeKeys = 1_000_000;
/** The most for one router, and for all routers together. */
export const dedupeKeysMax = 10_000_000;
/** Keys that are read from a file, or sent to another router, at once. A file can also have this many outdated keys in any case. */
export const dedupeChunkKeys = 10_000;

/** Places in flight, and dead letters, that a process reports for one record. The rest is left out. */
export const recordPlacesMax = 100;
/** Bytes of a record's key in the status of a stopped stage. A longer key is cut. */
export const shownKeyBytesMax = 200;

/** The lowest partition that a producer of fresh events may draw. */
export const freshPartitionMin = 2 ** 30;
/** A fresh partition is forgotten this long after its producer has left. A later repeat is delivered, with its key. */
export const freshPartitionKeptMs = 300_000;

/** Hex digits in the name of a held record. The rest of its digest is cut. */
export const recordNameChars = 12;
