/** The limits of `lib/once/`. Each comment says what happens at the limit. */

/** Time between the looks of `once` at its progress and its troubles. */
export const onceLookMs = 100;
/** The same while `once` waits for a source to open, or for the last batch of a stage. */
export const onceQuickLookMs = 5;
/** `once` gives up after this time without progress, if a stage needs a repair. */
export const lastingTroubleMs = 1_000;
