/** The limits of `logbook`. Each comment says what happens at the limit. */

/** Entries in one answer. The source asks again for the rest. */
export const logbookPageEntries = 1_000;
/** After an empty answer, the source waits this long before it asks again. */
export const logbookIdleMs = 50;
