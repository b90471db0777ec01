/**
 * The limits of `lib/function/`. Each name contains the unit, and each comment says what happens
 * at the limit. If users can set a limit, this is the default of the option.
 */

/** Processes of one function, if the machine has that many cores. Further lanes share them. */
export const functionProcessesMax = 8;
/** A function's process that has not answered this long after its timeout is killed. */
export const functionSilenceMsMax = 30_000;
/** The time limit of a call whose records run one by one after a crash. */
export const functionSearchMsMax = 3_000;
/** What a function can print to the log. Further lines are dropped, and longer ones are cut. */
export const functionLinesPerSecondMax = 100;
export const functionLineCharsMax = 2_000;
/** A process without records for this long ends. The next record starts a new one. */
export const functionIdleMsMax = 30_000;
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
/** The pause after failed polls grows up to this time, or to the interval of the source if that is shorter. */
export const functionPollBackoffMsMax = 30_000;
/** The hints of one function. */
export const hintNamesMax = 10;
