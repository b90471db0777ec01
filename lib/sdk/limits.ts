/** The limits of `lib/sdk/`. Each comment says what happens at the limit. */

/** Upper bound for the records that a service processes at the same time. */
export const recordsAtOnceMax = 10_000;
/** Broken rules of a schema that a dead letter names. It only counts the others. */
export const schemaIssuesMax = 10;
