/**
 * The limits of `lib/functions/`. Each name contains the unit, and each comment says what happens
 * at the limit. If users can set a limit, this is the default of the option.
 */

/** What a function can print to the log. Further lines are dropped, and longer ones are cut. */
export const functionLinesPerSecondMax = 100;
export const functionLineCharsMax = 2_000;
/** A process without records for this long ends. The next record starts a new one. */
export const functionIdleMsMax = 30_000;
/** A function with all its imports is compressed above the first size, and refused above the second. */
export const functionPlainBytesMax = 400_000;
export const functionModuleBytesMax = 8_000_000;
/** A bundle as it is stored. A larger one is refused, as a pipeline has at most 1 MiB. */
export const functionBundleBytesMax = 1_000_000;
