/** The limits of `lib/kit/`. Each comment says what happens at the limit. */

/** Upper bound for the records that a service processes at the same time. */
export const recordsAtOnceMax = 10_000;
/** Time after the drain timeout in which `close()` still waits for cancelled functions and the router. */
export const closeGraceMs = 500;
/** Further time in which `finished` waits for functions that ignore their signal. Then it logs a warning. */
export const finishGraceMs = 5_000;
/** Broken rules of a schema that a dead letter names. It only counts the others. */
export const schemaIssuesMax = 10;
/** Time for which a batch collects the records of a source that waits only briefly between them. Then it is sent. */
export const pullCollectMs = 10;
