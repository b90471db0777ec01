/**
 * The limits of `lib/function/`. Each name contains the unit, and each comment says what happens
 * at the limit. If users can set a limit, this is the default of the option.
 */

/** Processes of one function, if the machine has that many cores. Further lanes share them. */
export const functionProcessesMax = 8;
/** Time for a function's module to load. After it, the code is refused. */
export const functionLoadTimeoutMs = 5_000;
/** Time between two checks of a function's time and memory. */
export const functionWatchMs = 20;
/** A function's process that has not answered this long after its timeout is killed. */
export const functionSilenceMsMax = 30_000;
/** Time and output of one call of a function. The remaining records go into the next call. */
export const functionBatchMsMax = 1_000;
export const functionBatchBytesMax = 4 * 1024 * 1024;
/** The time limit of a call whose records run one by one after a crash. */
export const functionSearchMsMax = 3_000;
/** Output of a function for one record. With more, the record fails. */
export const functionResultBytesMax = 60 * 1024 * 1024;
/** What a function can print to the log. Further lines are dropped, and longer ones are cut. */
export const functionLinesPerSecondMax = 100;
export const functionLineCharsMax = 2_000;
/** Time between two checks while a function has no records. A thread of its own could still run. */
export const functionIdleWatchMs = 250;
/** A process without records for this long ends. The next record starts a new one. */
export const functionIdleMsMax = 30_000;
/** A buffer for output that has grown beyond this size is freed after its use. */
export const functionSpareBytesMax = 2 * 1024 * 1024;
/**
 * After requests of this many bytes, a process collects its garbage between two batches, when little is
 * alive. By itself V8 would keep 32 MiB of old requests.
 */
export const functionGarbageBytesMax = 512 * 1024;
/** A trial fails if a stage has trouble, and has finished no record for this time. */
export const trialWaitMs = 10_000;
/** A function with all its imports is compressed above the first size, and refused above the second. */
export const functionPlainBytesMax = 400_000;
export const functionModuleBytesMax = 8_000_000;
/** A bundle as it is stored. A larger one is refused, as a pipeline has at most 1 MiB. */
export const functionBundleBytesMax = 1_000_000;
/** Time of the bundler, with its downloads. After it, the pipeline is refused. */
export const functionBundleMsMax = 300_000;
/** Time of one call of a function with requests. After it, the process is killed. */
export const functionRequestsMsMax = 3_600_000;
/** Results that wait for an earlier record of their batch. With more, the oldest records run again. */
export const functionKeptBytesMax = 8 * 1024 * 1024;
/** The cursor of a source's page, as JSON. With more, the poll fails. */
export const functionCursorBytesMax = 64 * 1024;
/** The pause after failed polls grows up to this time, or to the interval of the source if that is shorter. */
export const functionPollBackoffMsMax = 30_000;
