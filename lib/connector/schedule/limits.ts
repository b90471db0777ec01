/** The limits of `lib/connector/schedule/`. Each comment says what happens at the limit. */

/** Runs that are at most this far apart are frequent. The cluster does not store each of them. */
export const frequentRunMs = 10_000;
/** Time after which a frequent run is stored again. */
export const frequentRunSaveMs = 60_000;
/** The same if the cursor has not moved, so that idle sources cost the cluster almost nothing. */
export const idleRunSaveMs = 900_000;
/** Pause after the cluster could not store a run. The source goes on meanwhile. */
export const runSaveRetryMs = 2_000;
/** Longest pause of a waiting source. It then looks at the clock, which may have jumped. */
export const scheduleLookMs = 30_000;
/** A run that takes this long is stored with its duration. */
export const longRunMs = 60_000;
