/**
 * The limits inside a function's process. The bundles contain this file, so it has nothing else. Each comment
 * says what happens at the limit.
 */

/** Time for a function's module to load. After it, the code is refused. */
export const functionLoadTimeoutMs = 5_000;
/** Time between two checks of a function's time and memory. */
export const functionWatchMs = 20;
/** Time and output of one call of a function. The remaining records go into the next call. */
export const functionBatchMsMax = 1_000;
export const functionBatchBytesMax = 4 * 1024 * 1024;
/** Output of a function for one record. With more, the record fails. */
export const functionResultBytesMax = 60 * 1024 * 1024;
/** Time between two checks while a function has no records. A thread of its own could still run. */
export const functionIdleWatchMs = 250;
/**
 * After requests of this many bytes, a process collects its garbage between two batches, when little is
 * alive. By itself V8 would keep 32 MiB of old requests.
 */
export const functionGarbageBytesMax = 512 * 1024;
/** A smaller request counts as this many bytes. Else the garbage of single records would fill the young generation. */
export const countedRequestBytesMin = 4_096;
/** Time between two questions of a function with `hosts` to the router, during a call. */
export const functionAskMs = 50;
/** A call that asks for more records gets its own again. So a large call asks later, to send at most so many. */
export const resentRecordsPerMs = 20;
/** Results that wait for an earlier record. With more, no further record starts, and those of other batches run again. */
export const functionKeptBytesMax = 8 * 1024 * 1024;
/** The cursor of a source's page, as JSON. With more, the poll fails. */
export const functionCursorBytesMax = 64 * 1024;
/** The hint for `record.payload.NAME` learns the names of the first records, and then of one of so many. */
export const namedRecordsFirst = 16;
export const namedRecordsEvery = 1_024;
/** Answers with status 429, for each record that passes, up to which records get no pace. */
export const freeRefusalShare = 0.15;
/** How many such answers a function can save up, and how many it makes up for by a pace. */
export const freeRefusalsMax = 4;
export const owedRefusalsMax = 16;
/** The part of a server's answer that explains an outage. The rest is cut. */
export const serverReasonCharsMax = 500;
/** A function keeps to a server's limit of open requests for so many times its `Retry-After`. Then it tries more. */
export const openLimitPauses = 20;
