/** The limits of `lib/router/once/`. Each comment says what happens at the limit. */

/** Time between two checks while `once` waits for a source to open, or for the last batch of a stage. */
export const onceQuickLookMs = 5;
/** `once` gives up after this time without progress, if a stage needs a repair. */
export const lastingTroubleMs = 1_000;
/** Work after which the pace of a stage or of a run counts as known. */
export const paceKnownMs = 1_000;
